package io.quorate.server.replication.consistency;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.engine.RecordName;
import io.quorate.proto.internal.v1.CompareReply;
import io.quorate.proto.internal.v1.CompareRequest;
import io.quorate.proto.internal.v1.Hold;
import io.quorate.proto.internal.v1.ReadRange;
import io.quorate.proto.internal.v1.RecordDigest;
import io.quorate.proto.internal.v1.Release;
import io.quorate.proto.internal.v1.VerifyFile;
import io.quorate.proto.v1.Difference;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.ScrubbedNode;
import io.quorate.server.api.RequestException;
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
 * Compares what members have on their disks, as of one entry of the log. Digests of some megabytes
 * at a time travel, and the keys of records only where those differ. It rests for as long as it
 * works. Blocks; for one thread, and for one run.
 */
final class StateComparison {
  private static final String MATCH = "match";
  private static final String DIFFER = "differ";
  private static final String NOT_CHECKED = "not_checked";

  /** Most differences that are named. */
  private static final int MOST_NAMED = 1000;

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final long RANGE_BYTES = 4 << 20;
  private static final long LISTED_BYTES = 256 << 10;

  /** A record that is not there. */
  private static final RecordDigest ABSENT = RecordDigest.getDefaultInstance();

  /** Empty stands for the end of all keys. */
  private static final Comparator<ByteString> ENDS =
      Comparator.comparing(ByteString::isEmpty)
          .thenComparing(ByteString.unsignedLexicographicalComparator());

  private record Totals(long records, ByteString digest) {}

  private final Membership membership;
  private final BiFunction<String, CompareRequest, CompletableFuture<CompareReply>> members;
  private final BiFunction<ColumnFamily, Bytes, RecordName> names;
  private final Consumer<ScrubReport> listener;
  private final ScrubReport.Builder report = ScrubSnapshot.RUNNING.toBuilder();

  /** Peer ids of those that are compared. */
  private final Set<String> compared;

  /** Peer id → why it was not compared, or not to the end. */
  private final Map<String, String> unchecked = new TreeMap<>();

  /** Peer id → which file of it is damaged. */
  private final Map<String, String> damaged = new TreeMap<>();

  /** Peer id → its records that are not those of most. */
  private final Map<String, Found> wrong = new TreeMap<>();

  /** Records of which no majority has the same. */
  private Found disputed = Found.NONE;

  private String disputedBy = "";

  /** Those that are wrong. */
  private boolean canHalt = true;

  private record Found(long records, String first) {
    static final Found NONE = new Found(0, "");

    Found plus(Difference other) {
      return new Found(records + 1, records == 0 ? text(other) : first);
    }

    private static String text(Difference of) {
      String name = of.getKey().toStringUtf8();
      return of.getCollection().isEmpty()
          ? of.getKind() + " " + name
          : of.getKind() + " " + of.getCollection() + "/" + name;
    }

    @Override
    public String toString() {
      return records == 1 ? first : "%s and %d more".formatted(first, records - 1);
    }
  }

  /**
   * @param members asks one, by its peer id
   * @param listener told of progress
   */
  StateComparison(
      Set<String> ids,
      Membership membership,
      BiFunction<String, CompareRequest, CompletableFuture<CompareReply>> members,
      BiFunction<ColumnFamily, Bytes, RecordName> names,
      Consumer<ScrubReport> listener) {
    this.compared = new TreeSet<>(ids);
    this.membership = membership;
    this.members = members;
    this.names = names;
    this.listener = listener;
  }

  /**
   * @param self peer id of this node
   * @param logMark logs a mark at which all hold their state, and tells its index
   */
  ScrubReport run(String self, Supplier<CompletableFuture<Long>> logMark)
      throws InterruptedException {
    long began = System.nanoTime();
    report.setBeganMs(System.currentTimeMillis());
    Set<String> asked = Set.copyOf(compared);
    ask(compared, CompareRequest.newBuilder().setHold(Hold.getDefaultInstance()));
    try {
      report.setIndex(logMark.get().get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS));
      verifyFiles();
      for (ColumnFamily space : ColumnFamily.values()) {
        if (space.digested()) {
          compare(space);
        }
      }
    } catch (ExecutionException | TimeoutException e) {
      compared.forEach(id -> unchecked.put(id, "no entry could be logged"));
    }
    report.setTookMs((System.nanoTime() - began) / 1_000_000);
    finish(asked, self);
    return report.build();
  }

  /** What is on the disks and damaged may be read from memory: so all files are read first. */
  private void verifyFiles() throws InterruptedException {
    var next =
        CompareRequest.newBuilder().setVerify(VerifyFile.newBuilder().setIndex(report.getIndex()));
    Map<String, CompareReply> replies;
    do {
      long began = System.nanoTime();
      replies = ask(compared, next); // also those that have no more: they forget who is silent
      rest(began);
    } while (replies.values().stream().anyMatch(CompareReply::getMore));
  }

  private void compare(ColumnFamily space) throws InterruptedException {
    ByteString from = ByteString.EMPTY;
    do {
      long began = System.nanoTime();
      Map<String, CompareReply> replies = readRange(space, from);
      if (replies.isEmpty()) {
        return;
      }
      CompareReply first = replies.values().iterator().next();
      if (replies.values().stream().map(StateComparison::totals).distinct().count() > 1) {
        list(space, from, first.getEnd());
      }
      from = first.getEnd();
      report
          .setRecords(report.getRecords() + first.getRecords())
          .setKeys(report.getKeys() + (space == ColumnFamily.KV ? first.getRecords() : 0))
          .setBytes(report.getBytes() + first.getBytes());
      listener.accept(report.build());
      rest(began);
    } while (!from.isEmpty());
  }

  /**
   * One member says how far it goes, the others read as far, or less if they have more; empty =
   * nobody is left.
   */
  private Map<String, CompareReply> readRange(ColumnFamily space, ByteString from)
      throws InterruptedException {
    ReadRange.Builder range = range(space, from).setMostBytes(RANGE_BYTES);
    var replies = new LinkedHashMap<String, CompareReply>();
    while (replies.isEmpty() && !compared.isEmpty()) {
      replies.putAll(ask(List.of(compared.iterator().next()), read(range)));
    }
    if (!replies.isEmpty()) {
      ByteString end = replies.values().iterator().next().getEnd();
      List<String> others = compared.stream().filter(id -> !replies.containsKey(id)).toList();
      replies.putAll(ask(others, read(range.setEnd(end))));
    }
    return replies;
  }

  private ReadRange.Builder range(ColumnFamily space, ByteString from) {
    return ReadRange.newBuilder().setIndex(report.getIndex()).setSpace(space.name()).setStart(from);
  }

  private static CompareRequest.Builder read(ReadRange.Builder range) {
    return CompareRequest.newBuilder().setRead(range);
  }

  private static Totals totals(CompareReply reply) {
    return new Totals(reply.getRecords(), reply.getDigest());
  }

  /** Finds the records of the range that differ. */
  private void list(ColumnFamily space, ByteString from, ByteString end)
      throws InterruptedException {
    ByteString start = from;
    while (!report.getMore()) {
      Map<String, CompareReply> replies =
          ask(
              compared,
              read(range(space, start).setEnd(end).setMostBytes(LISTED_BYTES).setList(true)));
      if (replies.isEmpty()) {
        return;
      }
      ByteString reached =
          replies.values().stream().map(CompareReply::getEnd).min(ENDS).orElseThrow();
      var records =
          new TreeMap<ByteString, Map<String, RecordDigest>>(
              ByteString.unsignedLexicographicalComparator());
      replies.forEach(
          (id, reply) ->
              reply.getListedList().stream()
                  .filter(each -> reached.isEmpty() || ENDS.compare(each.getKey(), reached) < 0)
                  .forEach(
                      each ->
                          records
                              .computeIfAbsent(each.getKey(), _ -> new HashMap<>())
                              .put(id, each)));
      records.forEach((key, found) -> judge(space, key, replies.keySet(), found));
      if (reached.equals(end)) {
        return;
      }
      start = reached;
    }
  }

  private void judge(
      ColumnFamily space, ByteString key, Set<String> ids, Map<String, RecordDigest> found) {
    var digests = new HashMap<String, ByteString>();
    ids.forEach(id -> digests.put(id, found.getOrDefault(id, ABSENT).getDigest()));
    var votes = new DigestTally<>(digests, membership.peers().size());
    if (votes.areEqual()) {
      return;
    }
    RecordName name = names.apply(space, Bytes.wrap(key.toByteArray()));
    Set<String> outvoted = votes.outvoted();
    Difference difference =
        Difference.newBuilder()
            .setKind(name.kind())
            .setCollection(name.collection())
            .setKey(ByteString.copyFrom(name.key().array()))
            .addAllWrong(names(outvoted.stream()))
            .addAllAbsent(names(ids.stream().filter(id -> !found.containsKey(id))))
            .addAllUnsound(
                names(ids.stream().filter(id -> found.getOrDefault(id, ABSENT).getUnsound())))
            .setParties(votes.parties(membership::nameOf))
            .build();
    if (outvoted.isEmpty()) {
      disputed = disputed.plus(difference);
      disputedBy = difference.getParties();
    }
    outvoted.forEach(id -> wrong.put(id, wrong.getOrDefault(id, Found.NONE).plus(difference)));
    if (report.getDifferencesCount() < MOST_NAMED) {
      report.addDifferences(difference);
    } else {
      report.setMore(true);
    }
  }

  private List<String> names(Stream<String> ids) {
    return ids.map(membership::nameOf).sorted().toList();
  }

  /** The answers of those that gave one; the others are out of the comparison. */
  private Map<String, CompareReply> ask(Collection<String> ids, CompareRequest.Builder request)
      throws InterruptedException {
    var asked = new LinkedHashMap<String, CompletableFuture<CompareReply>>();
    ids.forEach(id -> asked.put(id, members.apply(id, request.build())));
    var replies = new LinkedHashMap<String, CompareReply>();
    for (var each : asked.entrySet()) {
      String id = each.getKey();
      try {
        replies.put(id, each.getValue().get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS));
      } catch (TimeoutException e) {
        unchecked.put(id, "it does not answer");
      } catch (ExecutionException e) {
        drop(id, e.getCause());
      }
    }
    compared.removeIf(id -> asked.containsKey(id) && !replies.containsKey(id));
    return replies;
  }

  private void drop(String id, @Nullable Throwable failure) {
    Error error =
        failure instanceof RequestException refusal
            ? refusal.error()
            : RequestException.unavailable("it cannot be reached").error();
    switch (error.getCode()) {
      case DATA_CORRUPT -> damaged.put(id, error.getMessage());
      case INVALID_ARGUMENT -> unchecked.put(id, "its version cannot compare");
      default -> unchecked.put(id, error.getMessage());
    }
  }

  private static void rest(long began) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(System.nanoTime() - began);
  }

  /** Tells all that it is over, and those that are wrong that they are; this node last. */
  private void finish(Set<String> asked, String self) throws InterruptedException {
    asked.stream()
        .map(this::judge)
        .sorted(Comparator.comparing(ScrubbedNode.Builder::getId))
        .forEach(report::addNodes);
    List<String> results = report.getNodesList().stream().map(ScrubbedNode::getResult).toList();
    report.setResult(
        Stream.of(DIFFER, NOT_CHECKED).filter(results::contains).findFirst().orElse(MATCH));
    canHalt = canHalt(asked);
    for (String id :
        asked.stream().sorted(Comparator.comparing((String id) -> id.equals(self))).toList()) {
      String why = canHalt ? whyWrong(id) : "";
      ask(
          List.of(id),
          CompareRequest.newBuilder()
              .setRelease(Release.newBuilder().setWrong(why).setReport(report)));
    }
  }

  /**
   * Whether the voters that are left are a majority when those that are wrong halt. Those that were
   * not compared are told how it went, and so show whether they are there.
   */
  private boolean canHalt(Set<String> asked) throws InterruptedException {
    if (asked.stream().noneMatch(this::isWrong)) {
      return true;
    }
    Set<String> left =
        new HashSet<>(
            ask(
                    membership.allVoters().filter(id -> !asked.contains(id)).toList(),
                    CompareRequest.newBuilder().setRelease(Release.newBuilder().setReport(report)))
                .keySet());
    compared.stream().filter(id -> !isWrong(id)).forEach(left::add);
    return membership.isMajority(left);
  }

  /** Empty = it is not. */
  private String whyWrong(String id) {
    Found records = wrong.get(id);
    return records != null
        ? "the data of this node is not that of most nodes at log index %d: %s"
            .formatted(report.getIndex(), records)
        : damaged.getOrDefault(id, "");
  }

  private ScrubbedNode.Builder judge(String id) {
    ScrubbedNode.Builder node = ScrubbedNode.newBuilder().setId(membership.nameOf(id));
    if (damaged.containsKey(id)) {
      return node.setResult(DIFFER).setReason(damaged.get(id));
    }
    if (wrong.containsKey(id)) {
      return node.setResult(DIFFER).setReason("it has not what most have: " + wrong.get(id));
    }
    if (unchecked.containsKey(id)) {
      return node.setResult(NOT_CHECKED).setReason(unchecked.get(id));
    }
    if (disputed.records() > 0) {
      return node.setResult(DIFFER).setReason("no majority says what is right: " + disputed);
    }
    return compared.size() < 2
        ? node.setResult(NOT_CHECKED).setReason("there is no other to compare it with")
        : node.setResult(MATCH);
  }

  /** Whether this member's data is damaged, or not what most have. */
  boolean isWrong(String id) {
    return !whyWrong(id).isEmpty();
  }

  /** Who differs, where nobody halts for it; empty = nobody does. */
  String dispute(Set<String> asked) {
    String spared = canHalt ? "" : String.join(", ", names(asked.stream().filter(this::isWrong)));
    if (!spared.isEmpty()) {
      return "the data of %s is wrong, as quorate scrub --last says. It does not halt, as the voters that are left would be no majority. If it leads, make another node lead first (quorate replication promote); then replace the copy: quorate replication resync NODE"
          .formatted(spared);
    }
    return disputed.records() == 0
        ? ""
        : "the data of these nodes differs at log index %d: %s (%s), and no majority says which is right. To replace the copy that you find wrong: quorate replication resync NODE"
            .formatted(report.getIndex(), disputedBy, disputed);
  }
}
