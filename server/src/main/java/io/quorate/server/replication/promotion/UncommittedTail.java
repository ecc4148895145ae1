package io.quorate.server.replication.promotion;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.DocumentOperation;
import io.quorate.command.Entry;
import io.quorate.command.KvOperation;
import io.quorate.command.ProposedCommand;
import io.quorate.proto.v1.PendingWrites;
import io.quorate.proto.v1.WriteTarget;
import java.util.LinkedHashSet;
import java.util.Set;

/** Collects which keys and documents the entries at the end of a log may change. */
final class UncommittedTail {
  private static final int MOST = 100;

  private final Set<WriteTarget> targets = new LinkedHashSet<>();
  private long operations;
  private boolean truncated;

  void add(Entry entry) {
    for (ProposedCommand proposed : entry.commands()) {
      switch (proposed.command()) {
        case KvOperation.Transaction transaction -> {
          transaction.then().forEach(this::step);
          transaction.otherwise().forEach(this::step);
        }
        case KvOperation.Step step -> step(step);
        case DocumentOperation.CreateCollection create ->
            document(create.collection().getName(), "");
        case DocumentOperation.DropCollection drop -> document(drop.name(), "");
        default -> {
          continue;
        }
      }
      operations++;
    }
  }

  private void step(KvOperation.Step step) {
    switch (step) {
      case KvOperation.Put put -> target(key(put.key()));
      case KvOperation.Delete delete -> target(key(delete.key()));
      case KvOperation.DeleteRange range ->
          target(key(range.start()).setEnd(ByteString.copyFrom(range.end().array())));
      case KvOperation.Get _ -> {}
      case DocumentOperation.Put put ->
          put.documents().forEach(each -> document(put.collection(), each.getId()));
      case DocumentOperation.Delete delete -> {
        delete.ids().forEach(id -> document(delete.collection(), id));
        if (delete.ids().isEmpty()) { // by a filter
          document(delete.collection(), "");
        }
      }
    }
  }

  private static WriteTarget.Builder key(Bytes key) {
    return WriteTarget.newBuilder().setKey(ByteString.copyFrom(key.array()));
  }

  private void document(String collection, String id) {
    target(WriteTarget.newBuilder().setCollection(collection).setKey(ByteString.copyFromUtf8(id)));
  }

  private void target(WriteTarget.Builder target) {
    if (targets.size() < MOST) {
      targets.add(target.build());
    } else {
      truncated |= !targets.contains(target.build());
    }
  }

  PendingWrites toProto() {
    return PendingWrites.newBuilder()
        .setOperations(operations)
        .addAllTargets(targets)
        .setTruncated(truncated)
        .build();
  }
}
