package io.quorate.client.internal;

import io.quorate.proto.v1.ChangeHeader;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.Rollback;
import io.quorate.proto.v1.RollbackPart;
import io.quorate.proto.v1.RollbackReply;
import io.quorate.proto.v1.RollbackRequest;
import io.quorate.proto.v1.RolledBackRecord;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** Provides remote access to the files in which a node has saved one set of rolled-back writes. */
record RemoteRollbackFiles(
    UnaryRpcClient unary, String address, Rollback rollback, Duration timeout) {
  static List<Rollback> list(UnaryRpcClient unary, String address, Duration timeout) {
    var all = RollbackRequest.getDefaultInstance();
    return unary
        .queryNode(address, ClusterGrpc.getRollbacksMethod(), all, timeout)
        .getRollbacksList();
  }

  void records(Consumer<RolledBackRecord> consumer) {
    read(RollbackPart.ROLLED_BACK_RECORDS, page -> page.getRecordsList().forEach(consumer));
  }

  void changes(Consumer<ChangeHeader> consumer) {
    read(RollbackPart.ROLLED_BACK_CHANGES, page -> page.getChangesList().forEach(consumer));
  }

  void replayWrites(Consumer<ChangeHeader> consumer) {
    read(RollbackPart.REPLAY_WRITES, page -> page.getChangesList().forEach(consumer));
  }

  void addReplayWrites(List<ChangeHeader> writes) {
    if (!writes.isEmpty()) {
      var unused = call(RollbackRequest.newBuilder().addAllReplayWrites(writes));
    }
  }

  void markReplayed() {
    var unused = call(RollbackRequest.newBuilder().setReplayed(true));
  }

  private void read(RollbackPart part, Consumer<RollbackReply> consumer) {
    var from = 0L;
    do {
      var page = call(RollbackRequest.newBuilder().setPart(part).setFrom(from));
      consumer.accept(page);
      from = page.getNext();
    } while (from != 0);
  }

  private RollbackReply call(RollbackRequest.Builder request) {
    request.setName(rollback.getName());
    return unary.queryNode(address, ClusterGrpc.getRollbacksMethod(), request.build(), timeout);
  }
}
