package io.quorate.server.warmup;

import io.quorate.command.Entry;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Topology;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.TopologySource;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.ratis.WarmupGroup;
import io.quorate.server.ratis.WarmupMember;
import io.quorate.server.request.write.Proposer;
import io.quorate.server.request.write.WriteConcernWaiter;
import io.quorate.server.request.write.WriteReplyBuilder;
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
 * Loads and JIT-compiles the failover code a few seconds after startup, so that the first real
 * failover is fast. On its own thread, it repeatedly writes to the leader of a temporary in-process
 * Raft group, closes that leader's peer connections, and waits for another member to be elected.
 */
public final class FailoverJitWarmup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FailoverJitWarmup.class);

  /**
   * The minimum delay between startup and the JIT warm-up. The delay keeps the warm-up from
   * competing with startup for CPU time, and lets short-lived nodes skip it.
   */
  private static final Duration MIN_DELAY = Duration.ofSeconds(6);

  /**
   * The maximum random delay that is added to {@link #MIN_DELAY}. It spreads out the warm-ups of
   * nodes on one machine, which often start at the same time.
   */
  private static final Duration MAX_JITTER = Duration.ofSeconds(10);

  /** The maximum time for which the warm-up is postponed while the CPUs are busy. */
  private static final Duration MAX_BUSY_WAIT = Duration.ofSeconds(10);

  private static final Duration STEP_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
  private static final int ELECTIONS = 6;

  /**
   * The number of write bursts that are sent to each leader of the temporary Raft group used for
   * JIT warm-up.
   */
  private static final int BURSTS = 12;

  private static final int BURST_SIZE = 10;
  private static final long POLL_INTERVAL_MS = 5;

  private static final Proposer.Bounds BOUNDS = new Proposer.Bounds(1000, 1 << 20, 100, 1 << 20, 4);

  private final Path directory;
  private final Duration delay;
  private final BooleanSupplier useful;
  private final CountDownLatch stopping = new CountDownLatch(1);
  private final WarmupThrottle throttle;
  private final Thread thread;

  /**
   * The members of the temporary in-process Raft group that is used for JIT warm-up, keyed by ID.
   * Accessed only by the warm-up thread.
   */
  private final Map<String, WarmupNode> nodes = new HashMap<>();

  private volatile @Nullable Duration duration;

  private FailoverJitWarmup(
      Path directory, Duration delay, BooleanSupplier busy, BooleanSupplier useful) {
    this.directory = directory;
    this.delay = delay;
    this.throttle = new WarmupThrottle(busy, stopping);
    this.useful = useful;
    this.thread = NodeThreads.platform().name("quorate-warmup").unstarted(this::run);
  }

  /**
   * Starts the JIT warm-up on a new thread.
   *
   * @param directory the directory for the temporary Raft group, which is deleted afterward
   * @param useful whether the node would benefit from a warm-up and has disk capacity for one. This
   *     is checked just before the warm-up begins. It is also checked before waiting for idle CPUs,
   *     because that wait would distort a leader's own CPU load measurements
   */
  public static FailoverJitWarmup start(Path directory, BooleanSupplier useful) {
    long extra = ThreadLocalRandom.current().nextLong(MAX_JITTER.toMillis());
    return start(directory, MIN_DELAY.plusMillis(extra), new CpuLoadMonitor()::isHigh, useful);
  }

  static FailoverJitWarmup start(
      Path directory, Duration delay, BooleanSupplier busy, BooleanSupplier useful) {
    FailoverJitWarmup warmup = new FailoverJitWarmup(directory, delay, busy, useful);
    warmup.thread.start();
    return warmup;
  }

  /** Returns how long the warm-up took, or empty if it has not finished or has failed. */
  Optional<Duration> duration() {
    return Optional.ofNullable(duration);
  }

  private void run() {
    try {
      if (stopping.await(delay.toMillis(), TimeUnit.MILLISECONDS)
          || !useful.getAsBoolean()
          || !throttle.await(MAX_BUSY_WAIT)
          || !useful.getAsBoolean()) {
        return;
      }
      long begin = System.nanoTime();
      try (WarmupGroup group = new WarmupGroup(directory)) {
        runFailovers(group);
      }
      if (isStopping()) {
        return;
      }
      Duration time = Duration.ofNanos(System.nanoTime() - begin);
      LOG.info("failover warm-up completed: {} elections in {} ms", ELECTIONS, time.toMillis());
      duration = time;
    } catch (Exception e) {
      if (!isStopping()) {
        LOG.info("failover warm-up failed; the first failover will be slower: {}", e.toString());
      }
    }
  }

  private boolean isStopping() {
    return stopping.getCount() == 0;
  }

  private void runFailovers(WarmupGroup group) throws Exception {
    try {
      for (WarmupMember member : group.members()) {
        connect(member);
      }
      WarmupMember leader = awaitLeader(group, 0);
      for (int election = 0; election < ELECTIONS && !isStopping(); election++) {
        write(leader);
        long term = leader.leadership().term();
        awaitConnections(group);
        // Simulate a leader crash by closing its connections, so that the other members elect a new
        // leader.
        disconnect(leader);
        WarmupMember next = awaitLeader(group, term);
        connect(leader);
        leader = next;
      }
    } finally {
      nodes.values().forEach(WarmupNode::close);
    }
  }

  private void connect(WarmupMember member) {
    nodes.put(member.self(), new WarmupNode(member));
  }

  private void disconnect(WarmupMember member) {
    WarmupNode node = nodes.remove(member.self());
    if (node != null) {
      node.close();
    }
  }

  /**
   * Waits until all members are connected to each other, because a member can only detect the loss
   * of an established connection.
   */
  private void awaitConnections(WarmupGroup group) throws InterruptedException, TimeoutException {
    int others = group.members().size() - 1;
    await(
        "peer connections",
        () -> nodes.values().stream().allMatch(node -> node.connectedCount() == others));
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
              new WriteConcernWaiter(leader, new ReplicationTracker(Runnable::run), id -> false),
              (requests, call, replyExecutor) ->
                  Collections.nCopies(
                      requests.size(),
                      CompletableFuture.failedFuture(
                          RequestException.unavailable(
                              "forwarding is not supported during warm-up"))),
              new WriteValidator(WarmupClient.MESSAGE_BYTES),
              new WriteReplyBuilder(leader.groupId(), leader.self(), _ -> 0));
      WarmupClient.write(
          writes, new NoReads(), new StaticTopology(), BURSTS, BURST_SIZE, this::isStopping);
    }
  }

  private WarmupMember awaitLeader(WarmupGroup group, long afterTerm)
      throws InterruptedException, TimeoutException {
    await("leader", () -> leader(group, afterTerm).isPresent());
    return leader(group, afterTerm)
        .orElseThrow(() -> new TimeoutException("the new leader lost leadership"));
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
      if (System.nanoTime() - begin > STEP_TIMEOUT.toNanos()) {
        throw new TimeoutException("no " + what + " within " + STEP_TIMEOUT.toSeconds() + " s");
      }
      if (stopping.await(POLL_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
        throw new TimeoutException("the node is stopping");
      }
    }
  }

  /** Asks the JIT warm-up to stop, without waiting for it to finish. */
  public void cancel() {
    stopping.countDown();
  }

  /** Cancels the warm-up and waits briefly for its temporary Raft group to shut down. */
  @Override
  public void close() {
    cancel();
    try {
      thread.join(CLOSE_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * A read API that rejects all requests. It is sufficient because the JIT warm-up sends only
   * writes.
   */
  private record NoReads() implements ReadApi {
    private static <T> CompletableFuture<T> none() {
      return CompletableFuture.failedFuture(
          RequestException.unavailable("reads are not supported during warm-up"));
    }

    @Override
    public CompletableFuture<ReadReply> read(ReadRequest request, RequestContext call) {
      return none();
    }
  }

  /**
   * A fixed, empty cluster topology. The client that is used for JIT warm-up does not need to
   * discover other nodes.
   */
  private record StaticTopology() implements TopologySource {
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
