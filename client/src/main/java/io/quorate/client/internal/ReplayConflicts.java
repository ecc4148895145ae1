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
 * Determines which rolled-back keys and documents are superseded by later changes (design 042).
 *
 * <p>"Later" compares log positions by term first. Indexes are reused after a restore or a forced
 * promotion, but terms are not. Add the records and replay writes first, then observe changes in
 * any order. Memory use is proportional to the rollback, not to the changes. Not thread-safe.
 */
final class ReplayConflicts {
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
   * The log position of the last rolled-back write. It is used for records that do not say which
   * operation wrote them, as in rollback files from older Quorate versions.
   */
  private final ChangeHeader end;

  /** The rolled-back records, by collection (empty for keys) and then by key or document ID. */
  private final Map<String, NavigableMap<ByteString, Candidate>> candidates = new HashMap<>();

  private final Map<OperationId, ChangeHeader> operations = new HashMap<>();
  private final Map<OperationId, ChangeHeader> replayWrites = new HashMap<>();
  private final Set<OperationId> settled = new HashSet<>();

  ReplayConflicts(Rollback rollback) {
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
   * Registers a rolled-back operation, to detect whether its client later retried or resolved it.
   */
  void addOperation(ChangeHeader operation) {
    if (operation.getSessionId() != 0) {
      operations.put(id(operation), operation);
    }
  }

  /**
   * Registers a write that a replay of rolled-back records made. For conflict detection, the write
   * counts as happening at the original log position of the record that it restored.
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
   * Returns whether a later change supersedes the record. To be safe, a record that was never added
   * counts as superseded.
   */
  boolean isSuperseded(RolledBackRecord record) {
    var candidate = candidatesOf(record.getCollection()).get(record.getKey());
    return candidate == null || candidate.superseded;
  }

  boolean isSettled(RolledBackRecord record) {
    return settled.contains(id(record.getOrigin()));
  }

  /**
   * Returns whether the record might stem from an operation that was later retried or resolved.
   * This applies only to records that do not say which operation wrote them.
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
