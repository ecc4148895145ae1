package io.quorate.client.internal;

import com.google.protobuf.ByteString;
import io.quorate.client.OperationId;
import io.quorate.proto.v1.ChangeHeader;
import io.quorate.proto.v1.Rollback;
import io.quorate.proto.v1.RolledBackRecord;
import io.quorate.proto.v1.WriteTarget;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Detects which rolled-back keys and documents have been changed again since the rollback, so that
 * replaying the lost writes does not overwrite newer data (design 042).
 *
 * <p>Changes are ordered by term and then by log index, because indexes are reused after a restore
 * or a forced promotion, whereas terms are not. Callers must first add the rolled-back records and
 * the writes of earlier replays, and can then pass in changes in any order. Memory use is
 * proportional to the size of the rollback, not to the number of changes. Not thread-safe.
 */
final class ReplayConflictDetector {
  private static final Comparator<ChangeHeader> BY_POSITION =
      Comparator.comparingLong(ChangeHeader::getTerm).thenComparingLong(ChangeHeader::getIndex);

  private static final class Candidate {
    final ChangeHeader origin;
    boolean superseded;

    Candidate(ChangeHeader origin) {
      this.origin = origin;
    }
  }

  /**
   * The log position of the last rolled-back write. It serves as the default position for records
   * that have none of their own, such as those in rollback files from older Quorate versions.
   */
  private final ChangeHeader end;

  /** The rolled-back records, by collection (empty for keys) and then by key or document ID. */
  private final Map<String, NavigableMap<ByteString, Candidate>> candidates = new HashMap<>();

  private final Map<OperationId, ChangeHeader> operations = new HashMap<>();
  private final Map<OperationId, ChangeHeader> replayWrites = new HashMap<>();
  private final Set<OperationId> settled = new HashSet<>();

  ReplayConflictDetector(Rollback rollback) {
    end =
        ChangeHeader.newBuilder()
            .setTerm(rollback.getLastTerm())
            .setIndex(rollback.getLastIndex())
            .build();
  }

  void addRecord(RolledBackRecord record) {
    candidatesOf(record.getCollection()).put(record.getKey(), new Candidate(origin(record)));
    addOperation(record.getOrigin());
  }

  /**
   * Registers a rolled-back operation, in order to detect whether its client has since retried it
   * or asked the cluster for its final outcome. In either case, the operation must not be
   * reapplied.
   */
  void addOperation(ChangeHeader operation) {
    if (operation.getSessionId() != 0) {
      operations.put(id(operation), operation);
    }
  }

  /**
   * Registers a write that an earlier replay made to restore a rolled-back record. Conflict
   * detection orders such a write at the log position of the original write, so that it is not
   * mistaken for newer data.
   */
  void addReplayWrite(ChangeHeader write) {
    replayWrites.put(id(write), write);
  }

  void observe(ChangeHeader change) {
    var original = operations.get(id(change));
    if (original != null && BY_POSITION.compare(change, original) > 0) {
      settled.add(id(change));
    }
    var position = replayWrites.getOrDefault(id(change), change);
    for (var target : change.getTargetsList()) {
      for (var candidate : within(target)) {
        candidate.superseded |= BY_POSITION.compare(position, candidate.origin) > 0;
      }
    }
  }

  ChangeHeader origin(RolledBackRecord record) {
    return record.hasOrigin() ? record.getOrigin() : end;
  }

  /**
   * Returns whether the rolled-back key or document was changed again later. To be safe, also
   * returns true for a record that was never registered.
   */
  boolean isSuperseded(RolledBackRecord record) {
    var candidate = candidatesOf(record.getCollection()).get(record.getKey());
    return candidate == null || candidate.superseded;
  }

  boolean isSettled(RolledBackRecord record) {
    return settled.contains(id(record.getOrigin()));
  }

  /**
   * Returns whether the write behind this rolled-back record might since have received a final
   * outcome, through a retry or an outcome query by its client. This is uncertain only for records
   * from older files, which do not identify their write.
   */
  boolean mayBeSettled(RolledBackRecord record) {
    return !record.hasOrigin() && !settled.isEmpty();
  }

  private Collection<Candidate> within(WriteTarget target) {
    var all = candidatesOf(target.getCollection());
    var key = target.getKey();
    if (!target.hasEnd()) {
      return key.isEmpty() ? all.values() : all.subMap(key, true, key, true).values();
    }
    var tail = all.tailMap(key, true);
    if (target.getEnd().isEmpty()) {
      return tail.values();
    }
    return ByteString.unsignedLexicographicalComparator().compare(key, target.getEnd()) < 0
        ? tail.headMap(target.getEnd(), false).values()
        : Set.of();
  }

  private NavigableMap<ByteString, Candidate> candidatesOf(String collection) {
    return candidates.computeIfAbsent(
        collection, unused -> new TreeMap<>(ByteString.unsignedLexicographicalComparator()));
  }

  private static OperationId id(ChangeHeader change) {
    return new OperationId(change.getSessionId(), change.getSequence());
  }
}
