package io.quorate.server.replication.promotion;

import com.google.protobuf.ByteString;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Operation;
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
      if (proposed.command() instanceof ClientOperation(Operation operation)
          && OperationInfo.of(operation).scope().isUserData()) {
        operations++;
        OperationInfo.steps(operation).stream()
            .map(OperationInfo::of)
            .filter(step -> step.effect() != OperationInfo.Effect.READ)
            .flatMap(step -> step.targets().stream())
            .forEach(this::addTarget);
      }
    }
  }

  private void addTarget(WriteTarget target) {
    if (targets.size() < MAX_TARGETS) {
      // The keys are views of the whole log entry, which must not stay in memory.
      var copy = target.toBuilder().setKey(copy(target.getKey()));
      targets.add((target.hasEnd() ? copy.setEnd(copy(target.getEnd())) : copy).build());
    } else {
      truncated |= !targets.contains(target);
    }
  }

  private static ByteString copy(ByteString bytes) {
    return ByteString.copyFrom(bytes.asReadOnlyByteBuffer());
  }

  UncommittedWrites toProto() {
    return UncommittedWrites.newBuilder()
        .setOperations(operations)
        .addAllTargets(targets)
        .setTruncated(truncated)
        .build();
  }
}
