package io.quorate.client.internal;

import io.quorate.proto.v1.ChangeHeader;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ListRollbacksRequest;
import io.quorate.proto.v1.MarkReplayedRequest;
import io.quorate.proto.v1.ReadRollbackReply;
import io.quorate.proto.v1.ReadRollbackRequest;
import io.quorate.proto.v1.RecordReplayWritesRequest;
import io.quorate.proto.v1.Rollback;
import io.quorate.proto.v1.RollbackPart;
import io.quorate.proto.v1.RolledBackRecord;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** Provides remote access to the files in which a node has saved one set of rolled-back writes. */
record RemoteRollbackFiles(
    UnaryRpcClient unary, String address, Rollback rollback, Duration timeout) {
  static List<Rollback> list(UnaryRpcClient unary, String address, Duration timeout) {
    var all = ListRollbacksRequest.getDefaultInstance();
    return unary
        .queryNode(address, ClusterGrpc.getListRollbacksMethod(), all, timeout)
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
      var request =
          RecordReplayWritesRequest.newBuilder()
              .setName(rollback.getName())
              .addAllReplayWrites(writes)
              .build();
      var unused =
          unary.queryNode(address, ClusterGrpc.getRecordReplayWritesMethod(), request, timeout);
    }
  }

  void markReplayed() {
    var request = MarkReplayedRequest.newBuilder().setName(rollback.getName()).build();
    var unused = unary.queryNode(address, ClusterGrpc.getMarkReplayedMethod(), request, timeout);
  }

  private void read(RollbackPart part, Consumer<ReadRollbackReply> consumer) {
    var request = ReadRollbackRequest.newBuilder().setName(rollback.getName()).setPart(part);
    do {
      var page =
          unary.queryNode(address, ClusterGrpc.getReadRollbackMethod(), request.build(), timeout);
      consumer.accept(page);
      request.setPage(page.getNextPage());
    } while (request.getPage() != 0);
  }
}
