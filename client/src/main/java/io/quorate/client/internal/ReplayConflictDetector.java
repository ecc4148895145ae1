package io.quorate.client.internal;

import com.google.protobuf.ByteString;
import io.quorate.proto.v1.ChangeHeader;
import io.quorate.proto.v1.RecordedRequest;
import io.quorate.proto.v1.RequestId;
import io.quorate.proto.v1.RolledBackRecord;
import io.quorate.proto.v1.WriteTarget;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/**
 * Detects which rolled-back keys and documents have been changed again since the rollback, so that
 * replaying the lost writes does not overwrite newer data
 * (docs/development/design/primary-replica.md).
 *
 * <p>Changes are ordered by term and then by log index, because indexes are reused after a restore
 * or a forced promotion, whereas terms are not. Callers must first add the writes of earlier
 * replays, and can then observe changes in any order. Memory use is proportional to the size of the
 * rollback, not to the number of later changes. Not thread-safe.
 */
final class ReplayConflictDetector {
  private static final Comparator<ChangeHeader> BY_POSITION =
      Comparator.comparingLong(ChangeHeader::getTerm).thenComparingLong(ChangeHeader::getIndex);
  private static final BinaryOperator<ChangeHeader> LATER = BinaryOperator.maxBy(BY_POSITION);

  private static final class Candidate {
    final ChangeHeader origin;

    /** The changes that the value consists of: the last full write and the updates after it. */
    final List<ChangeHeader> sources = new ArrayList<>(1);

    /** The requests that changed the record and may still be retried, oldest first. */
    final List<RecordedRequest> retriable = new ArrayList<>(0);

    boolean superseded;
    boolean replayed;
    boolean expired;

    Candidate(ChangeHeader origin) {
      this.origin = origin;
    }
  }

  /** The rolled-back records, by collection (empty for keys) and then by key or document ID. */
  private final Map<String, NavigableMap<ByteString, Candidate>> candidates = new HashMap<>();

  private final Map<RequestId, ChangeHeader> replayWrites = new HashMap<>();

  /** The last known change of each request that a rolled-back record consists of. */
  private final Map<RequestId, ChangeHeader> lastAnswers = new HashMap<>();

  /** The request whose changes are being added, and the records that they affect. */
  private RequestId request = RequestId.getDefaultInstance();

  private final Set<Candidate> changedByRequest = new HashSet<>();

  /**
   * Loads a rollback's records and changes.
   *
   * @throws io.quorate.client.QuorateException if the node that has the rollback is unavailable
   */
  ReplayConflictDetector(RemoteRollbackFiles files) {
    files.records(record ->
        candidatesOf(record.getCollection())
            .put(record.getKey(), new Candidate(record.getOrigin())));
    files.changes(this::addLostChange);
    candidates.values().stream()
        .flatMap(byKey -> byKey.values().stream())
        .flatMap(
            candidate -> Stream.concat(Stream.of(candidate.origin), candidate.sources.stream()))
        .filter(ReplayConflictDetector::hasRequest)
        .forEach(source -> lastAnswers.merge(source.getRequest(), source, LATER));
  }

  private void addLostChange(ChangeHeader change) {
    if (!hasRequest(change) || !change.getRequest().equals(request)) {
      request = change.getRequest();
      changedByRequest.clear();
    }
    for (var target : change.getTargetsList()) {
      for (var candidate : within(target)) {
        if (!change.getPartial()) {
          candidate.sources.clear();
        }
        candidate.sources.add(change);
        changedByRequest.add(candidate);
      }
    }
    if (change.hasRecorded()) {
      changedByRequest.forEach(candidate -> candidate.retriable.add(change.getRecorded()));
    }
  }

  /**
   * Registers a write that an earlier replay made to restore a rolled-back record. Conflict
   * detection orders such a write at the log position of the original write, so that it is not
   * mistaken for newer data.
   */
  void addReplayWrite(ChangeHeader write) {
    replayWrites.put(write.getRequest(), write);
  }

  void observe(ChangeHeader change) {
    if (change.getUncommitted()) {
      return;
    }
    lastAnswers.computeIfPresent(change.getRequest(), (id, known) -> LATER.apply(known, change));
    var replayed = replayWrites.get(change.getRequest());
    for (var target : change.getTargetsList()) {
      for (var candidate : within(target)) {
        var order = BY_POSITION.compare(replayed == null ? change : replayed, candidate.origin);
        candidate.replayed |= replayed != null && order == 0;
        candidate.expired |= change.getExpired() && order > 0;
        candidate.superseded |= !change.getExpired() && order > 0;
      }
    }
  }

  /**
   * Returns whether the rolled-back key or document was changed again later. The expiry of the
   * value that the rolled-back write replaced does not count, but that of a replayed value does.
   */
  boolean isSuperseded(RolledBackRecord record) {
    var candidate = candidate(record);
    return candidate.superseded || (candidate.replayed && candidate.expired);
  }

  boolean wasReplayed(RolledBackRecord record) {
    return candidate(record).replayed;
  }

  /**
   * Returns whether a request that the rolled-back value consists of was since retried or resolved.
   * Its client then has a final outcome, which a replay must not change.
   */
  boolean isSettled(RolledBackRecord record) {
    var candidate = candidate(record);
    return Stream.concat(Stream.of(candidate.origin), candidate.sources.stream())
        .anyMatch(source ->
            BY_POSITION.compare(lastAnswers.getOrDefault(source.getRequest(), source), source) > 0);
  }

  /** Returns the requests that a replay of the record takes the place of, oldest first. */
  List<RecordedRequest> requests(RolledBackRecord record) {
    var requests = new ArrayList<>(candidate(record).retriable);
    var last = record.getOrigin().getRequest();
    if (hasRequest(record.getOrigin())
        && requests.stream().noneMatch(known -> known.getId().equals(last))) {
      requests.add(RecordedRequest.newBuilder().setId(last).build());
    }
    return requests;
  }

  private static boolean hasRequest(ChangeHeader change) {
    return !change.getRequest().equals(RequestId.getDefaultInstance());
  }

  private Candidate candidate(RolledBackRecord record) {
    return Objects.requireNonNull(candidatesOf(record.getCollection()).get(record.getKey()));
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
}
