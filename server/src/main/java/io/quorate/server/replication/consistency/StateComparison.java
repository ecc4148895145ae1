package io.quorate.server.replication.consistency;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.engine.StoredRecordIdentity;
import io.quorate.proto.internal.v1.CompareReply;
import io.quorate.proto.internal.v1.CompareRequest;
import io.quorate.proto.internal.v1.PinSnapshot;
import io.quorate.proto.internal.v1.ReadRange;
import io.quorate.proto.internal.v1.RecordDigest;
import io.quorate.proto.internal.v1.Release;
import io.quorate.proto.internal.v1.VerifyFile;
import io.quorate.proto.v1.Difference;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.ScrubbedNode;
import io.quorate.server.api.RequestException;
import io.quorate.server.logging.Redactor;
import io.quorate.server.raft.Membership;
import io.quorate.store.ColumnFamily;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the members' on-disk data as of one log entry. Members exchange one digest for each
 * range of a few megabytes, and send individual keys only for ranges whose digests differ. To limit
 * the load, the comparison sleeps after each step for as long as the step took.
 *
 * <p>An instance performs a single blocking run and is not thread-safe.
 */
final class StateComparison {
  private static final String MATCH = "match";
  private static final String MISMATCH = "mismatch";
  private static final String NOT_CHECKED = "not_checked";

  /**
   * The maximum number of differing records that the report of a data comparison between members
   * lists.
   */
  private static final int MAX_DIFFERENCES = 1000;

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
  private static final long RANGE_BYTES = 4 << 20;
  private static final long LISTED_BYTES = 256 << 10;

  /**
   * The placeholder checksum for a record that exists on other members but is missing on the member
   * being compared.
   */
  private static final RecordDigest ABSENT = RecordDigest.getDefaultInstance();

  /** Orders the end keys of ranges. An empty key means the end of the key space and sorts last. */
  private static final Comparator<ByteString> END_KEY_ORDER =
      Comparator.comparing(ByteString::isEmpty)
          .thenComparing(ByteString.unsignedLexicographicalComparator());

  private record Totals(long records, ByteString digest) {}

  private final Membership membership;
  private final BiFunction<String, CompareRequest, CompletableFuture<CompareReply>> sender;
  private final BiFunction<ColumnFamily, Bytes, StoredRecordIdentity> names;
  private final Consumer<ScrubReport> listener;
  private final ScrubReport.Builder report = ScrubParticipant.RUNNING.toBuilder();

  /**
   * The peer IDs of the members whose data is still being compared. A member that fails or times
   * out is removed.
   */
  private final Set<String> compared;

  /** The reason why a member's data was skipped or only partly compared, keyed by peer ID. */
  private final Map<String, String> unchecked = new TreeMap<>();

  /** The description of a member's damaged file, by peer ID. */
  private final Map<String, String> damaged = new TreeMap<>();

  /** A member's records that differ from the majority's, by peer ID. */
  private final Map<String, MismatchSummary> wrong = new TreeMap<>();

  /** A summary of the records that differ between members and have no majority value. */
  private MismatchSummary disputed = MismatchSummary.NONE;

  private String disputedBy = "";

  /** Whether the members with wrong data can halt and still leave a majority of voters. */
  private boolean canHalt = true;

  private record MismatchSummary(long records, String first) {
    static final MismatchSummary NONE = new MismatchSummary(0, "");

    MismatchSummary plus(Difference other) {
      return new MismatchSummary(records + 1, records == 0 ? text(other) : first);
    }

    private static String text(Difference difference) {
      String name = difference.getKey().toStringUtf8();
      String collection = difference.getCollection();
      // The quotes keep the key out of debug bundles, which include logs and status.
      return difference.getKind()
          + " "
          + Redactor.quote(collection.isEmpty() ? name : collection + "/" + name);
    }

    @Override
    public String toString() {
      return records == 1 ? first : "%s and %d more".formatted(first, records - 1);
    }
  }

  /**
   * Prepares a comparison of the members with the given peer IDs.
   *
   * @param sender sends a request to the member with the given peer ID
   * @param listener receives progress reports
   */
  StateComparison(
      Set<String> ids,
      Membership membership,
      BiFunction<String, CompareRequest, CompletableFuture<CompareReply>> sender,
      BiFunction<ColumnFamily, Bytes, StoredRecordIdentity> names,
      Consumer<ScrubReport> listener) {
    this.compared = new TreeSet<>(ids);
    this.membership = membership;
    this.sender = sender;
    this.names = names;
    this.listener = listener;
  }

  /**
   * Runs the comparison and returns its report. Blocks.
   *
   * @param self the peer ID of this node
   * @param proposeMark proposes the log entry at which all members take a snapshot to compare, and
   *     returns its index
   */
  ScrubReport run(String self, Supplier<CompletableFuture<Long>> proposeMark)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    report.setStartedMs(System.currentTimeMillis());
    Set<String> requested = Set.copyOf(compared);
    send(compared, CompareRequest.newBuilder().setPin(PinSnapshot.getDefaultInstance()));
    try {
      report.setIndex(proposeMark.get().get(REQUEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
      verifyFiles();
      for (ColumnFamily family : ColumnFamily.values()) {
        if (family.digested()) {
          compare(family);
        }
      }
    } catch (ExecutionException | TimeoutException e) {
      compared.forEach(
          id -> unchecked.put(id, "the log entry that starts the scrub could not be written"));
    }
    report.setDurationMs((System.nanoTime() - startNanos) / 1_000_000);
    finish(requested, self);
    return report.build();
  }

  /**
   * Verifies the checksums of all files first, because later reads could be served from memory and
   * miss damage on disk.
   */
  private void verifyFiles() throws InterruptedException {
    var next =
        CompareRequest.newBuilder().setVerify(VerifyFile.newBuilder().setIndex(report.getIndex()));
    Map<String, CompareReply> replies;
    do {
      long startNanos = System.nanoTime();
      // Also send the request to members that have already verified all their files. Otherwise
      // they would consider the comparison abandoned and release their snapshots.
      replies = send(compared, next);
      throttle(startNanos);
    } while (replies.values().stream().anyMatch(CompareReply::getMore));
  }

  private void compare(ColumnFamily family) throws InterruptedException {
    ByteString from = ByteString.EMPTY;
    do {
      long startNanos = System.nanoTime();
      Map<String, CompareReply> replies = readRange(family, from);
      if (replies.isEmpty()) {
        return;
      }
      CompareReply first = replies.values().iterator().next();
      if (replies.values().stream().map(StateComparison::totals).distinct().count() > 1) {
        findDifferences(family, from, first.getEnd());
      }
      from = first.getEnd();
      report
          .setRecords(report.getRecords() + first.getRecords())
          .setKeys(report.getKeys() + (family == ColumnFamily.KV ? first.getRecords() : 0))
          .setBytes(report.getBytes() + first.getBytes());
      listener.accept(report.build());
      throttle(startNanos);
    } while (!from.isEmpty());
  }

  /**
   * Reads the next key range on all members and returns their checksums. The first member chooses
   * the end key. The others read up to the same key, or stop earlier if they have more data in that
   * range. Returns an empty map if all members have dropped out of the comparison.
   */
  private Map<String, CompareReply> readRange(ColumnFamily family, ByteString from)
      throws InterruptedException {
    ReadRange.Builder range = range(family, from).setMaxBytes(RANGE_BYTES);
    var replies = new LinkedHashMap<String, CompareReply>();
    while (replies.isEmpty() && !compared.isEmpty()) {
      replies.putAll(send(List.of(compared.iterator().next()), read(range)));
    }
    if (!replies.isEmpty()) {
      ByteString end = replies.values().iterator().next().getEnd();
      List<String> others = compared.stream().filter(id -> !replies.containsKey(id)).toList();
      replies.putAll(send(others, read(range.setEnd(end))));
    }
    return replies;
  }

  private ReadRange.Builder range(ColumnFamily family, ByteString from) {
    return ReadRange.newBuilder()
        .setIndex(report.getIndex())
        .setColumnFamily(family.name())
        .setStart(from);
  }

  private static CompareRequest.Builder read(ReadRange.Builder range) {
    return CompareRequest.newBuilder().setRead(range);
  }

  private static Totals totals(CompareReply reply) {
    return new Totals(reply.getRecords(), reply.getDigest());
  }

  /**
   * Finds the individual records that differ between members, within a key range whose checksums do
   * not match.
   */
  private void findDifferences(ColumnFamily family, ByteString from, ByteString end)
      throws InterruptedException {
    ByteString start = from;
    while (!report.getTruncated()) {
      Map<String, CompareReply> replies =
          send(
              compared,
              read(range(family, start).setEnd(end).setMaxBytes(LISTED_BYTES).setList(true)));
      if (replies.isEmpty()) {
        return;
      }
      ByteString reached =
          replies.values().stream().map(CompareReply::getEnd).min(END_KEY_ORDER).orElseThrow();
      var records =
          new TreeMap<ByteString, Map<String, RecordDigest>>(
              ByteString.unsignedLexicographicalComparator());
      replies.forEach((id, reply) ->
          reply.getListedList().stream()
              .filter(
                  item -> reached.isEmpty() || END_KEY_ORDER.compare(item.getKey(), reached) < 0)
              .forEach(item ->
                  records.computeIfAbsent(item.getKey(), _ -> new HashMap<>()).put(id, item)));
      records.forEach((key, found) -> evaluate(family, key, replies.keySet(), found));
      if (reached.equals(end)) {
        return;
      }
      start = reached;
    }
  }

  private void evaluate(
      ColumnFamily family, ByteString key, Set<String> ids, Map<String, RecordDigest> found) {
    var digests = new HashMap<String, ByteString>();
    ids.forEach(id -> digests.put(id, found.getOrDefault(id, ABSENT).getDigest()));
    var tally = new DigestTally<>(digests, membership.peers().size());
    if (tally.allEqual()) {
      return;
    }
    StoredRecordIdentity name = names.apply(family, Bytes.wrap(key.toByteArray()));
    Set<String> outvoted = tally.outvoted();
    Difference difference =
        Difference.newBuilder()
            .setKind(name.kind())
            .setCollection(name.collection())
            .setKey(ByteString.copyFrom(name.key().array()))
            .addAllDivergent(names(outvoted.stream()))
            .addAllAbsent(names(ids.stream().filter(id -> !found.containsKey(id))))
            .addAllCorrupt(
                names(ids.stream().filter(id -> found.getOrDefault(id, ABSENT).getCorrupt())))
            .setGroups(tally.describeGroups(membership::nameOf))
            .build();
    if (outvoted.isEmpty()) {
      disputed = disputed.plus(difference);
      disputedBy = difference.getGroups();
    }
    outvoted.forEach(
        id -> wrong.put(id, wrong.getOrDefault(id, MismatchSummary.NONE).plus(difference)));
    if (report.getDifferencesCount() < MAX_DIFFERENCES) {
      report.addDifferences(difference);
    } else {
      report.setTruncated(true);
    }
  }

  private List<String> names(Stream<String> ids) {
    return ids.map(membership::nameOf).sorted().toList();
  }

  /**
   * Sends a request to the given members and returns the responses. A member that fails or times
   * out is dropped from the comparison.
   */
  private Map<String, CompareReply> send(Collection<String> ids, CompareRequest.Builder request)
      throws InterruptedException {
    var requested = new LinkedHashMap<String, CompletableFuture<CompareReply>>();
    ids.forEach(id -> requested.put(id, sender.apply(id, request.build())));
    var replies = new LinkedHashMap<String, CompareReply>();
    for (var item : requested.entrySet()) {
      String id = item.getKey();
      try {
        replies.put(id, item.getValue().get(REQUEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
      } catch (TimeoutException e) {
        unchecked.put(id, "the node did not respond");
      } catch (ExecutionException e) {
        drop(id, e.getCause());
      }
    }
    compared.removeIf(id -> requested.containsKey(id) && !replies.containsKey(id));
    return replies;
  }

  private void drop(String id, @Nullable Throwable failure) {
    Error error =
        failure instanceof RequestException e
            ? e.error()
            : RequestException.unavailable("the node cannot be reached").error();
    (error.getCode() == ErrorCode.DATA_CORRUPT ? damaged : unchecked).put(id, error.getMessage());
  }

  private static void throttle(long startNanos) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(System.nanoTime() - startNanos);
  }

  /**
   * Notifies all members that the comparison has finished, and tells those with wrong data to halt.
   * This node is notified last.
   */
  private void finish(Set<String> requested, String self) throws InterruptedException {
    requested.stream()
        .map(this::evaluate)
        .sorted(Comparator.comparing(ScrubbedNode.Builder::getId))
        .forEach(report::addNodes);
    List<String> results = report.getNodesList().stream().map(ScrubbedNode::getResult).toList();
    report.setResult(
        Stream.of(MISMATCH, NOT_CHECKED).filter(results::contains).findFirst().orElse(MATCH));
    canHalt = canHalt(requested);
    for (String id :
        requested.stream().sorted(Comparator.comparing((String id) -> id.equals(self))).toList()) {
      String reason = canHalt ? wrongDataReason(id) : "";
      send(
          List.of(id),
          CompareRequest.newBuilder()
              .setRelease(Release.newBuilder().setDivergent(reason).setReport(report)));
    }
  }

  /**
   * Returns whether a majority of voters would remain if the members with wrong data halted. To
   * find out whether the voters outside the comparison are running, the method sends them the scrub
   * report and checks for a response.
   */
  private boolean canHalt(Set<String> requested) throws InterruptedException {
    if (requested.stream().noneMatch(this::isWrong)) {
      return true;
    }
    Set<String> remaining =
        new HashSet<>(
            send(
                    membership.allVoters().filter(id -> !requested.contains(id)).toList(),
                    CompareRequest.newBuilder().setRelease(Release.newBuilder().setReport(report)))
                .keySet());
    compared.stream().filter(id -> !isWrong(id)).forEach(remaining::add);
    return membership.isMajority(remaining);
  }

  /** Returns why the member's data is wrong, or an empty string if it is not. */
  private String wrongDataReason(String id) {
    MismatchSummary records = wrong.get(id);
    return records != null
        ? "the data of this node differs from the majority's at log index %d: %s"
            .formatted(report.getIndex(), records)
        : damaged.getOrDefault(id, "");
  }

  private ScrubbedNode.Builder evaluate(String id) {
    ScrubbedNode.Builder node = ScrubbedNode.newBuilder().setId(membership.nameOf(id));
    if (damaged.containsKey(id)) {
      return node.setResult(MISMATCH).setReason(damaged.get(id));
    }
    if (wrong.containsKey(id)) {
      return node.setResult(MISMATCH).setReason("differs from the majority: " + wrong.get(id));
    }
    if (unchecked.containsKey(id)) {
      return node.setResult(NOT_CHECKED).setReason(unchecked.get(id));
    }
    if (disputed.records() > 0) {
      return node.setResult(MISMATCH).setReason("no majority agrees on: " + disputed);
    }
    return compared.size() < 2
        ? node.setResult(NOT_CHECKED).setReason("there is no other node to compare it with")
        : node.setResult(MATCH);
  }

  /** Returns whether the member's data is damaged or differs from the majority's. */
  boolean isWrong(String id) {
    return !wrongDataReason(id).isEmpty();
  }

  /**
   * Returns a description of a data mismatch that needs an operator, or an empty string if there is
   * none. Normally a member with wrong data halts by itself, but no member halts if, for example,
   * no majority agrees on the correct data.
   */
  String dispute(Set<String> requested) {
    String notHalted =
        canHalt ? "" : String.join(", ", names(requested.stream().filter(this::isWrong)));
    if (!notHalted.isEmpty()) {
      return "the data of %s is wrong (see quorate scrub --last). The node keeps running, because the remaining voters would not be a majority. If it is the leader, first make another node the leader (quorate leader step-down); then replace the copy: quorate node resync NODE"
          .formatted(notHalted);
    }
    return disputed.records() == 0
        ? ""
        : "data differs between nodes at log index %d: %s (%s); no majority agrees on which copy is correct. To replace the copy that you consider wrong: quorate node resync NODE"
            .formatted(report.getIndex(), disputedBy, disputed);
  }
}
