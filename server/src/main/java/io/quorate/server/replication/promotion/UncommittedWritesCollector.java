package io.quorate.server.replication.promotion;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.DocumentOperation;
import io.quorate.command.Entry;
import io.quorate.command.KvOperation;
import io.quorate.command.ProposedCommand;
import io.quorate.proto.v1.UncommittedWrites;
import io.quorate.proto.v1.WriteTarget;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Collects the keys and documents that the uncommitted entries at the end of a log may modify. Not
 * thread-safe.
 */
final class UncommittedWritesCollector {
  private static final int MAX_TARGETS = 100;

  private final Set<WriteTarget> targets = new LinkedHashSet<>();
  private long operations;
  private boolean truncated;

  void add(Entry entry) {
    for (ProposedCommand proposed : entry.commands()) {
      switch (proposed.command()) {
        case KvOperation.Transaction transaction -> {
          transaction.then().forEach(this::addStep);
          transaction.otherwise().forEach(this::addStep);
        }
        case KvOperation.Step step -> addStep(step);
        case DocumentOperation.CreateCollection create ->
            addDocument(create.collection().getName(), "");
        case DocumentOperation.DropCollection drop -> addDocument(drop.name(), "");
        case DocumentOperation.AlterCollection alter -> addDocument(alter.name(), "");
        default -> {
          continue;
        }
      }
      operations++;
    }
  }

  private void addStep(KvOperation.Step step) {
    switch (step) {
      case KvOperation.Put put -> addTarget(key(put.key()));
      case KvOperation.Delete delete -> addTarget(key(delete.key()));
      case KvOperation.DeleteRange range ->
          addTarget(key(range.start()).setEnd(ByteString.copyFrom(range.end().array())));
      case KvOperation.Get _ -> {}
      case DocumentOperation.Put put ->
          put.documents().forEach(doc -> addDocument(put.collection(), doc.getId()));
      case DocumentOperation.Update update ->
          update.ids().forEach(id -> addDocument(update.collection(), id));
      case DocumentOperation.Delete delete -> {
        delete.ids().forEach(id -> addDocument(delete.collection(), id));
        // A delete by filter lists no document IDs, so record the collection with an empty ID.
        if (delete.ids().isEmpty()) {
          addDocument(delete.collection(), "");
        }
      }
    }
  }

  private static WriteTarget.Builder key(Bytes key) {
    return WriteTarget.newBuilder().setKey(ByteString.copyFrom(key.array()));
  }

  private void addDocument(String collection, String id) {
    addTarget(
        WriteTarget.newBuilder().setCollection(collection).setKey(ByteString.copyFromUtf8(id)));
  }

  private void addTarget(WriteTarget.Builder target) {
    if (targets.size() < MAX_TARGETS) {
      targets.add(target.build());
    } else {
      truncated |= !targets.contains(target.build());
    }
  }

  UncommittedWrites toProto() {
    return UncommittedWrites.newBuilder()
        .setOperations(operations)
        .addAllTargets(targets)
        .setTruncated(truncated)
        .build();
  }
}
