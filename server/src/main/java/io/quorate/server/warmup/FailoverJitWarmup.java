package io.quorate.server.warmup;

import com.google.common.collect.Comparators;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.ClientFrame;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.ratis.WarmupGroup;
import io.quorate.server.ratis.WarmupMember;
import io.quorate.server.security.PeerVerifier;
import io.quorate.server.security.TransportSecurity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads and JIT-compiles the failover code after startup, so that the first real failover is fast.
 * On its own thread, it warms up the HTTP server. It later writes to the leader of a temporary
 * in-process Raft group, closes that leader's peer connections, and waits for another member to be
 * elected.
 */
public final class FailoverJitWarmup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FailoverJitWarmup.class);

  /** Lets a new cluster finish its startup, and short-lived nodes skip the warm-up. */
  private static final Duration DELAY = Duration.ofSeconds(5);

  /** Keeps the election out of a rolling restart, during which every commit needs this node. */
  private static final Duration DELAY_AFTER_RESTART = Duration.ofMinutes(1);

  /** How long a step waits for a busy node, whose requests may only be waiting for locks. */
  private static final Duration MAX_BUSY_DELAY = Duration.ofMinutes(1);

  private static final Duration MIN_SPREAD = Duration.ofSeconds(3);
  private static final Duration MAX_SPREAD = Duration.ofSeconds(30);

  /** How long a node that is the leader or is catching up keeps trying. */
  private static final Duration MAX_POSTPONEMENT = Duration.ofMinutes(10);

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
  private static final Duration STEP_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  /** Another process can take a port of the group, and a pause can change its leader. */
  private static final int MAX_ATTEMPTS = 3;

  private static final int PUTS = 280;
  private static final int PUTS_PER_BURST = 10;

  private final Path directory;
  private final TransportSecurity security;
  private final Schedule electionSchedule;
  private final CountDownLatch stopping = new CountDownLatch(1);
  private final Thread thread;
  private volatile boolean running;
  private volatile boolean completed;

  /**
   * Starts the warm-up on a new thread.
   *
   * @param directory the directory for the temporary Raft group, which is deleted afterward
   * @param restarted whether the node returns to an existing cluster, whose clients may move to it
   *     at any moment
   * @param startup how long the node took to start
   * @param http warms up the HTTP server, until the given condition asks it to stop
   * @param ready whether the node is ready; the warm-up does not compete with its startup
   * @param useful whether the node would benefit from the election, which is postponed while this
   *     is false
   * @param busy whether requests are piling up, which delays the election
   */
  public static FailoverJitWarmup start(
      Path directory,
      TransportSecurity security,
      boolean restarted,
      Duration startup,
      Consumer<BooleanSupplier> http,
      BooleanSupplier ready,
      BooleanSupplier useful,
      BooleanSupplier busy) {
    long jitter = ThreadLocalRandom.current().nextLong(spread(startup).toMillis());
    return new FailoverJitWarmup(
        directory,
        security,
        http,
        new Schedule(ready, () -> false, restarted ? Duration.ZERO : DELAY.plusMillis(jitter)),
        new Schedule(useful, busy, restarted ? DELAY_AFTER_RESTART.plusMillis(jitter) : DELAY));
  }

  /**
   * Returns the period over which the warm-ups of nodes that start together are spread. Nodes that
   * share a few cores start slowly, and would saturate them again by warming up at once.
   */
  static Duration spread(Duration startup) {
    return Comparators.max(MIN_SPREAD, Comparators.min(startup.multipliedBy(3), MAX_SPREAD));
  }

  /**
   * A step starts once its condition has held both before and after the delay. The delay starts
   * again whenever the node is busy.
   */
  record Schedule(BooleanSupplier condition, BooleanSupplier busy, Duration delay) {}

  FailoverJitWarmup(
      Path directory,
      TransportSecurity security,
      Consumer<BooleanSupplier> http,
      Schedule httpSchedule,
      Schedule electionSchedule) {
    this.directory = directory;
    this.security = security;
    this.electionSchedule = electionSchedule;
    this.thread =
        NodeThreads.platform().name("quorate-warmup").start(() -> run(http, httpSchedule));
  }

  /** Returns whether a step is running, as opposed to being postponed or over. */
  public boolean isRunning() {
    return running;
  }

  boolean isCompleted() {
    return completed;
  }

  private void run(Consumer<BooleanSupplier> http, Schedule httpSchedule) {
    try {
      boolean httpDone = runStep(httpSchedule, () -> http.accept(() -> stopping.getCount() == 0));
      for (int attempt = 0; attempt < MAX_ATTEMPTS && !completed; attempt++) {
        completed = runStep(electionSchedule, this::runFailover);
      }
      LOG.info(
          "failover warm-up {}",
          httpDone && completed ? "finished" : "failed; the first failover will be slower");
    } catch (InterruptedException | CancellationException e) {
      LOG.debug("the warm-up was canceled: {}", e.getMessage());
    }
  }

  private interface Step {
    void run() throws IOException, InterruptedException, TimeoutException;
  }

  /** Returns whether the step succeeded. */
  private boolean runStep(Schedule schedule, Step step) throws InterruptedException {
    Deadline deadline = Deadline.after(MAX_POSTPONEMENT);
    do {
      while (!schedule.condition.getAsBoolean()) {
        if (deadline.isPast()) {
          throw new CancellationException("it was postponed for too long");
        }
        sleep(CHECK_INTERVAL);
      }
      delay(schedule);
    } while (!schedule.condition.getAsBoolean());
    running = true;
    try {
      step.run();
      return true;
    } catch (IOException | TimeoutException | RuntimeException e) {
      if (stopping.getCount() > 0) {
        LOG.info("a step of the warm-up did not complete: {}", e.toString());
      }
      return false;
    } finally {
      running = false;
    }
  }

  private void delay(Schedule schedule) throws InterruptedException {
    Deadline end = Deadline.after(schedule.delay);
    Deadline latest = end.orLater(Deadline.after(MAX_BUSY_DELAY));
    do {
      sleep(end.atMost(CHECK_INTERVAL).remaining());
      if (schedule.busy.getAsBoolean()) {
        end = latest.atMost(schedule.delay);
      }
    } while (!end.isPast());
  }

  private void runFailover() throws IOException, InterruptedException, TimeoutException {
    PeerVerifier verifier = PeerVerifier.withoutMembers(security.forLoopback());
    Map<WarmupMember, WarmupNode> nodes = new HashMap<>();
    try (var group = new WarmupGroup(directory, verifier);
        var started = new CloseableStack()) {
      group.members().forEach(it -> nodes.put(it, started.add(new WarmupNode(it, verifier))));
      // A member can only detect the loss of an established connection.
      await(
          "peer connections",
          () -> nodes.values().stream().allMatch(it -> it.connectedPeers() == nodes.size() - 1));
      WarmupMember leader = awaitLeader(group);
      long term = leader.leadership().term();
      WarmupNode node = Objects.requireNonNull(nodes.get(leader));
      write(node);
      node.close();
      await("new leader", () -> leader(group, term).isPresent());
    }
  }

  private void write(WarmupNode leader) throws InterruptedException, TimeoutException {
    StreamObserver<ClientFrame> client = leader.connectClient();
    for (int put = 1; put <= PUTS; put++) {
      client.onNext(WarmupNode.put(put));
      int sent = put;
      if (sent % PUTS_PER_BURST == 0) {
        await("replies", () -> leader.acknowledged() == sent);
      }
    }
    client.onCompleted();
  }

  private WarmupMember awaitLeader(WarmupGroup group)
      throws InterruptedException, TimeoutException {
    await("leader", () -> leader(group, 0).isPresent());
    return leader(group, 0)
        .orElseThrow(() -> new TimeoutException("the new leader lost leadership"));
  }

  private static Optional<WarmupMember> leader(WarmupGroup group, long afterTerm) {
    return group.members().stream()
        .filter(member -> member.leadership().ready() && member.leadership().term() > afterTerm)
        .findFirst();
  }

  private void await(String what, BooleanSupplier condition)
      throws InterruptedException, TimeoutException {
    if (!electionSchedule.condition.getAsBoolean()) {
      throw new CancellationException("the node is no longer a ready follower");
    }
    Deadline deadline = Deadline.after(STEP_TIMEOUT);
    while (!condition.getAsBoolean()) {
      if (deadline.isPast()) {
        throw new TimeoutException("no " + what + " within " + STEP_TIMEOUT.toSeconds() + " s");
      }
      sleep(POLL_INTERVAL);
    }
  }

  private void sleep(Duration time) throws InterruptedException {
    if (stopping.await(time.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new CancellationException("the node is stopping");
    }
  }

  /** Asks the warm-up to stop, without waiting for it to finish. */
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
}
