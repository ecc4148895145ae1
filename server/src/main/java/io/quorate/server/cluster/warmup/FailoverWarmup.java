package io.quorate.server.cluster.warmup;

import io.quorate.command.Entry;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.proto.v1.Topology;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.TopologySource;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.raft.ratis.WarmupGroup;
import io.quorate.server.raft.ratis.WarmupMember;
import io.quorate.server.request.write.Proposer;
import io.quorate.server.request.write.WriteConcerns;
import io.quorate.server.request.write.WriteReplies;
import io.quorate.server.request.write.WriteService;
import io.quorate.server.request.write.WriteValidator;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Plays fail-over some seconds after the start: again and again clients write to the leader of a
 * throw-away group, the links to it break, and another one of the group takes over. In a thread of
 * its own.
 */
public final class FailoverWarmup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FailoverWarmup.class);

  /** The start itself needs the processors first, and a node that ends soon never gets here. */
  private static final Duration AFTER = Duration.ofSeconds(6);

  /** Up to so much later: nodes of one machine are often started at once. */
  private static final Duration SPREAD = Duration.ofSeconds(10);

  /** How much longer it waits, at most, while the processors are busy. */
  private static final Duration BUSY = Duration.ofSeconds(10);

  private static final Duration PATIENCE = Duration.ofSeconds(20);
  private static final Duration GOODBYE = Duration.ofSeconds(2);
  private static final int ELECTIONS = 6;

  /** Of writes to each leader, with so many in each. */
  private static final int BURSTS = 12;

  private static final int BURST = 10;
  private static final long LOOK_MS = 5;

  private static final Proposer.Bounds BOUNDS = new Proposer.Bounds(1000, 1 << 20, 100, 1 << 20, 4);

  private final Path folder;
  private final Duration after;
  private final BooleanSupplier useful;
  private final CountDownLatch stopping = new CountDownLatch(1);
  private final WarmupThrottle pace;
  private final Thread thread;

  /** Only touched by the thread. */
  private final Map<String, WarmupNode> watchers = new HashMap<>();

  private volatile @Nullable Duration took;

  private FailoverWarmup(
      Path folder, Duration after, BooleanSupplier busy, BooleanSupplier useful) {
    this.folder = folder;
    this.after = after;
    this.pace = new WarmupThrottle(busy, stopping);
    this.useful = useful;
    this.thread = NodeThreads.platform().name("quorate-rehearsal").unstarted(this::run);
  }

  /**
   * Begins it in a thread of its own.
   *
   * @param folder for the throw-away group; deleted afterwards
   * @param useful whether the node has a use for it and a disk to spare; asked before it waits for
   *     the processors, since a leader's look at them would disturb its own, and right before it
   *     begins
   */
  public static FailoverWarmup begin(Path folder, BooleanSupplier useful) {
    long extra = ThreadLocalRandom.current().nextLong(SPREAD.toMillis());
    return begin(folder, AFTER.plusMillis(extra), new CpuLoad()::isHigh, useful);
  }

  static FailoverWarmup begin(
      Path folder, Duration after, BooleanSupplier busy, BooleanSupplier useful) {
    FailoverWarmup rehearsal = new FailoverWarmup(folder, after, busy, useful);
    rehearsal.thread.start();
    return rehearsal;
  }

  /** Empty = it is not done, or it failed. */
  Optional<Duration> took() {
    return Optional.ofNullable(took);
  }

  private void run() {
    try {
      if (stopping.await(after.toMillis(), TimeUnit.MILLISECONDS)
          || !useful.getAsBoolean()
          || !pace.await(BUSY)
          || !useful.getAsBoolean()) {
        return;
      }
      long begin = System.nanoTime();
      try (WarmupGroup group = new WarmupGroup(folder)) {
        play(group);
      }
      if (isStopping()) {
        return;
      }
      Duration time = Duration.ofNanos(System.nanoTime() - begin);
      LOG.info("fail-over was rehearsed, {} elections in {} ms", ELECTIONS, time.toMillis());
      took = time;
    } catch (Exception e) {
      if (!isStopping()) {
        LOG.info(
            "fail-over could not be rehearsed; the first one will be slower: {}", e.toString());
      }
    }
  }

  private boolean isStopping() {
    return stopping.getCount() == 0;
  }

  private void play(WarmupGroup group) throws Exception {
    try {
      for (WarmupMember member : group.members()) {
        watch(member);
      }
      WarmupMember leader = awaitLeader(group, 0);
      for (int election = 0; election < ELECTIONS && !isStopping(); election++) {
        write(leader);
        long term = leader.leadership().term();
        awaitLinks(group);
        unwatch(leader); // to the others its process is gone
        WarmupMember next = awaitLeader(group, term);
        watch(leader);
        leader = next;
      }
    } finally {
      watchers.values().forEach(WarmupNode::close);
    }
  }

  private void watch(WarmupMember member) {
    watchers.put(member.self(), new WarmupNode(member));
  }

  private void unwatch(WarmupMember member) {
    WarmupNode watcher = watchers.remove(member.self());
    if (watcher != null) {
      watcher.close();
    }
  }

  /** Nobody notices the end of a link that was not there. */
  private void awaitLinks(WarmupGroup group) throws InterruptedException, TimeoutException {
    int others = group.members().size() - 1;
    await(
        "links", () -> watchers.values().stream().allMatch(watcher -> watcher.linked() == others));
  }

  private void write(WarmupMember leader) throws IOException, InterruptedException {
    try (Ticker ticker = new Ticker();
        Proposer proposer =
            new Proposer(
                leader,
                BOUNDS,
                () -> Entry.VERSION,
                () -> 0,
                System::currentTimeMillis,
                (commands, bytes) -> {},
                ticker)) {
      WriteService writes =
          new WriteService(
              leader,
              proposer,
              new WriteConcerns(leader, new ReplicationTracker(Runnable::run), id -> false),
              (requests, call, answering) ->
                  Collections.nCopies(
                      requests.size(),
                      CompletableFuture.failedFuture(
                          RequestException.unavailable("nobody forwards in a rehearsal"))),
              new WriteValidator(WarmupClient.MESSAGE_BYTES),
              new WriteReplies(leader.groupId(), leader.self()),
              () -> CompletableFuture.completedFuture(null));
      WarmupClient.write(writes, new NoReads(), new NoChange(), BURSTS, BURST, this::isStopping);
    }
  }

  private WarmupMember awaitLeader(WarmupGroup group, long afterTerm)
      throws InterruptedException, TimeoutException {
    await("a leader", () -> leader(group, afterTerm).isPresent());
    return leader(group, afterTerm).orElseThrow(() -> new TimeoutException("it leads no more"));
  }

  private static Optional<WarmupMember> leader(WarmupGroup group, long afterTerm) {
    return group.members().stream()
        .filter(member -> member.leadership().ready() && member.leadership().term() > afterTerm)
        .findFirst();
  }

  private void await(String what, BooleanSupplier condition)
      throws InterruptedException, TimeoutException {
    long begin = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - begin > PATIENCE.toNanos()) {
        throw new TimeoutException("no " + what + " within " + PATIENCE.toSeconds() + " s");
      }
      if (stopping.await(LOOK_MS, TimeUnit.MILLISECONDS)) {
        throw new TimeoutException("the node is stopping");
      }
    }
  }

  /** Lets it end soon; returns at once. */
  public void cancel() {
    stopping.countDown();
  }

  /** Cancels it, and waits a moment for the group to end. */
  @Override
  public void close() {
    cancel();
    try {
      thread.join(GOODBYE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Nobody reads in a rehearsal. */
  private record NoReads() implements ReadApi {
    private static <T> CompletableFuture<T> none() {
      return CompletableFuture.failedFuture(
          RequestException.unavailable("nobody reads in a rehearsal"));
    }

    @Override
    public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext call) {
      return none();
    }

    @Override
    public CompletableFuture<PinnedScan> scan(ScanRequest request, RequestContext call) {
      return none();
    }
  }

  /** The client of a rehearsal knows its node. */
  private record NoChange() implements TopologySource {
    @Override
    public Topology current() {
      return Topology.getDefaultInstance();
    }

    @Override
    public Subscription onChange(Runnable listener) {
      return () -> {};
    }
  }
}
