package io.quorate.server.replication.consistency;

import com.google.protobuf.ByteString;
import io.quorate.command.Command;
import io.quorate.digest.DigestMark;
import io.quorate.engine.Engine;
import io.quorate.proto.internal.v1.CopiesWord;
import io.quorate.proto.internal.v1.DigestAt;
import io.quorate.proto.internal.v1.Progress;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Membership;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.Hash128;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices when the data of members differs. While anything changes, the leader logs a mark every so
 * often; every member writes down its digest there and tells the leader, which tells all of them
 * what most have. Who has another one halts. A leader hands over first, and goes on when nobody can
 * take over: a cluster that serves and says what is wrong is worth more than none.
 */
public final class ConsistencyChecker implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConsistencyChecker.class);
  private static final Duration LOOK = Duration.ofSeconds(1);
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  /** Whose last word is older does not count. */
  private static final Duration IN_REACH = Duration.ofSeconds(10);

  private final Consensus replicator;
  private final LocalState state;
  private final Supplier<CompletableFuture<?>> logMark;
  private final Predicate<String> giveUp;
  private final long intervalNanos;
  private final LongSupplier nanoTime;
  private final Map<String, Told> marks = new ConcurrentHashMap<>();
  private volatile CopiesWord word = CopiesWord.getDefaultInstance();
  private volatile CopiesWord scrubbed = CopiesWord.getDefaultInstance();

  /** By the digests, who differs; until most are known to have the same again. */
  private volatile CopiesWord differing = CopiesWord.getDefaultInstance();

  /** A member's data has been replaced since the last {@link ScrubCoordinator}. */
  private volatile boolean replaced;

  private @Nullable PeriodicTask thread;

  /** A member's last mark, and when it came. */
  private record Told(DigestMark mark, long nanos) {}

  // Only touched by the thread that looks.
  private long markSeen;
  private long markSeenNanos;
  private long found = -1; // index at which this node's digest has been compared

  /**
   * @param logMark proposes a {@link Command.DigestMark}
   * @param giveUp halts this node for the reason, after handing leadership over if need be; false =
   *     nobody else can lead, so it serves on. Blocks
   * @param interval between marks
   */
  public ConsistencyChecker(
      Consensus replicator,
      LocalState state,
      Supplier<CompletableFuture<?>> logMark,
      Predicate<String> giveUp,
      Duration interval,
      LongSupplier nanoTime) {
    this.replicator = replicator;
    this.state = state;
    this.logMark = logMark;
    this.giveUp = giveUp;
    this.intervalNanos = interval.toNanos();
    this.nanoTime = nanoTime;
    this.markSeenNanos = nanoTime.getAsLong();
  }

  public void start() {
    thread = new PeriodicTask("quorate-digests", LOOK, this::look);
  }

  /** A member's news, on the leader. Any thread. */
  public void told(Progress news) {
    if (news.getSyncing()) {
      replaced = true;
    }
    if (news.hasMark()) {
      marks.put(news.getNodeId(), new Told(read(news.getMark()), nanoTime.getAsLong()));
    }
  }

  /** The leader's word. Any thread. */
  public void heard(CopiesWord news) {
    word = news;
  }

  /** Another epoch begins, in which the same index may be of another entry. Any thread. */
  public void forget() {
    marks.clear();
    word = CopiesWord.getDefaultInstance();
    differing = CopiesWord.getDefaultInstance();
  }

  /** Whether the leader's data is known not to be what most have. Any thread. */
  public boolean isLeaderWrong() {
    return word.getLeaderIsWrong();
  }

  /** For all members, while this node leads. Any thread. */
  public CopiesWord word() {
    return word;
  }

  /**
   * What the leader's last {@link ScrubCoordinator} has found.
   *
   * @param dispute who differs, where nobody is halted for it; empty = nobody does
   * @param leader whether this node is one of them, and wrong
   */
  void scrubbed(String dispute, boolean leader) {
    scrubbed = CopiesWord.newBuilder().setDispute(dispute).setLeaderIsWrong(leader).build();
  }

  /** Whether what the last {@link ScrubCoordinator} has found may have been healed. Any thread. */
  boolean isScrubOutdated() {
    return replaced && !scrubbed.getDispute().isEmpty();
  }

  /** One begins, or has ended without an answer. */
  void scrubs(boolean begins) {
    replaced = !begins;
  }

  /** For the leader: what this node has to compare. Any thread. */
  public Optional<DigestAt> mark() {
    return lastMark().map(ConsistencyChecker::write);
  }

  /** Who differs, where nobody is halted for it. Any thread. */
  public Optional<String> dispute() {
    return Optional.of(word.getDispute()).filter(text -> !text.isEmpty());
  }

  void look() throws InterruptedException {
    if (state.haltedBecause() != null) {
      return;
    }
    if (replicator.leadership().ready()) {
      if (isDue()) {
        propose();
      }
      word = judge();
    }
    CopiesWord now = word;
    if (now.hasRight() && now.getRight().getIndex() != found) {
      compare(read(now.getRight()));
    }
  }

  /** A new leader goes on in the rhythm of the last one. */
  private boolean isDue() {
    long last = lastMark().map(DigestMark::index).orElse(0L);
    if (last != markSeen) {
      markSeen = last;
      markSeenNanos = nanoTime.getAsLong();
    }
    return nanoTime.getAsLong() - markSeenNanos >= intervalNanos
        && state.ask(ConsistencyChecker::hasChanged).orElse(false);
  }

  private static boolean hasChanged(Engine engine) {
    return engine
        .lastMark()
        .filter(mark -> mark.root().toString().equals(engine.digest().root()))
        .isEmpty();
  }

  private void propose() throws InterruptedException {
    try {
      logMark.get().get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("the digests are compared later: {}", e.toString());
    }
  }

  private CopiesWord judge() {
    DigestMark own = lastMark().orElse(null);
    if (own == null) {
      return scrubbed;
    }
    Membership membership = replicator.membership();
    var digests = new HashMap<String, Hash128>();
    digests.put(replicator.self(), own.root());
    marks.forEach(
        (id, told) -> {
          boolean isInReach = nanoTime.getAsLong() - told.nanos < IN_REACH.toNanos();
          if (told.mark.index() == own.index() && isInReach && membership.peer(id).isPresent()) {
            digests.put(id, told.mark.root());
          }
        });
    var votes = new DigestTally<>(digests, membership.peers().size());
    Optional<Hash128> right = votes.majority();
    boolean canHalt = membership.isMajority(votes.agreed());
    CopiesWord.Builder verdict = CopiesWord.newBuilder();
    if (right.isEmpty() && !votes.areEqual()) {
      verdict.setDispute(
          "since log index %d or before the data of these nodes differs: %s; and no majority says which is right. To replace the copy that you find wrong: quorate replication resync NODE"
              .formatted(own.index(), votes.parties(membership::nameOf)));
    } else if (right.isPresent() && !right.get().equals(own.root())) {
      verdict.setDispute(
          "since log index %d or before the data of %s, which leads, is not that of most nodes, and no other takes over by itself. Make another node lead (quorate replication promote), then replace the copy: quorate replication resync %2$s"
              .formatted(own.index(), membership.nameOf(replicator.self())));
      verdict.setLeaderIsWrong(true);
    } else if (!votes.areEqual() && !canHalt) {
      verdict.setDispute(
          "since log index %d or before the data of these nodes differs: %s. Who is wrong does not halt, as the voters that are left would be no majority. To replace a wrong copy: quorate replication resync NODE"
              .formatted(own.index(), votes.parties(membership::nameOf)));
    }
    // Without a majority nothing is known yet: after a mark the members tell theirs one by one.
    if (!verdict.getDispute().isEmpty() || (right.isPresent() && canHalt)) {
      differing = verdict.build();
    }
    verdict = (differing.getDispute().isEmpty() ? scrubbed : differing).toBuilder();
    if (right.isPresent() && canHalt) {
      verdict.setRight(write(new DigestMark(own.index(), right.get())));
    }
    return verdict.build();
  }

  private void compare(DigestMark right) {
    Optional<DigestMark> own =
        state.ask(Engine::digestMarks).stream()
            .flatMap(List::stream)
            .filter(mark -> mark.index() == right.index())
            .findFirst();
    if (own.isEmpty()) {
      return; // it is not there yet
    }
    if (own.get().equals(right)) {
      found = right.index();
    } else if (!giveUp.test(
        "the data of this node differs from that of most nodes since log index %d or before"
            .formatted(right.index()))) {
      found = right.index(); // nobody takes over; it is tried again at the next mark
    }
  }

  private Optional<DigestMark> lastMark() {
    return state.ask(Engine::lastMark).flatMap(mark -> mark);
  }

  private static DigestAt write(DigestMark mark) {
    return DigestAt.newBuilder()
        .setIndex(mark.index())
        .setDigest(ByteString.copyFrom(mark.root().bytes()))
        .build();
  }

  private static DigestMark read(DigestAt mark) {
    return new DigestMark(mark.getIndex(), Hash128.read(mark.getDigest().toByteArray(), 0));
  }

  @Override
  public void close() {
    if (thread != null) {
      thread.close();
    }
  }
}
