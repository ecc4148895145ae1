package io.quorate.server.warmup;

import com.google.common.collect.Comparators;
import com.sun.management.OperatingSystemMXBean;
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
import java.lang.management.ManagementFactory;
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
 * Loads and JIT-compiles the failover code a few seconds after startup, so that the first real
 * failover is fast. On its own thread, it repeatedly writes to the leader of a temporary in-process
 * Raft group, closes that leader's peer connections, and waits for another member to be elected.
 */
public final class FailoverJitWarmup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FailoverJitWarmup.class);

  /** Keeps the warm-up from competing with startup, and lets short-lived nodes skip it. */
  private static final Duration MIN_DELAY = Duration.ofSeconds(6);

  /** Spreads out the warm-ups of nodes on one machine, which often start at the same time. */
  private static final Duration MAX_JITTER = Duration.ofSeconds(10);

  /** How long a node that is the leader, overloaded or catching up keeps trying. */
  private static final Duration MAX_POSTPONEMENT = Duration.ofMinutes(10);

  /** The utilization of all CPUs, from 0 to 1, at which the warm-up is postponed. */
  private static final double BUSY_LOAD = 0.8;

  private static final Duration LOAD_INTERVAL = Duration.ofMillis(200);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
  private static final Duration STEP_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
  static final int ELECTIONS = 6;
  private static final int PUTS_PER_LEADER = 120;
  private static final int PUTS_PER_BURST = 10;

  private final Path directory;
  private final TransportSecurity security;
  private final CountDownLatch stopping = new CountDownLatch(1);
  private final Thread thread;
  private volatile boolean completed;

  /**
   * Starts the warm-up on a new thread.
   *
   * @param directory the directory for the temporary Raft group, which is deleted afterward
   * @param http warms up the HTTP server, until the given condition asks it to stop
   * @param useful whether the node would benefit from a warm-up and has the capacity for one;
   *     checked before each election, which is postponed while this is false
   */
  public static FailoverJitWarmup start(
      Path directory,
      TransportSecurity security,
      Consumer<BooleanSupplier> http,
      BooleanSupplier useful) {
    long jitter = ThreadLocalRandom.current().nextLong(MAX_JITTER.toMillis());
    return new FailoverJitWarmup(directory, security, http, MIN_DELAY.plusMillis(jitter), useful);
  }

  FailoverJitWarmup(
      Path directory,
      TransportSecurity security,
      Consumer<BooleanSupplier> http,
      Duration delay,
      BooleanSupplier useful) {
    this.directory = directory;
    this.security = security;
    this.thread =
        NodeThreads.platform().name("quorate-warmup").start(() -> run(http, delay, useful));
  }

  boolean isCompleted() {
    return completed;
  }

  private void run(Consumer<BooleanSupplier> http, Duration delay, BooleanSupplier useful) {
    try {
      Deadline deadline = Deadline.after(MAX_POSTPONEMENT);
      sleep(Comparators.min(delay, MIN_DELAY));
      // This part is cheap, so even a busy node does it.
      try {
        http.accept(() -> stopping.getCount() == 0);
      } catch (IllegalStateException e) {
        logFailure(e);
      }
      Duration interval = delay;
      int elections = 0;
      while (elections < ELECTIONS) {
        sleep(interval);
        if (deadline.isPast()) {
          return;
        }
        if (useful.getAsBoolean()) {
          awaitIdleCpus(Deadline.after(delay));
        }
        if (useful.getAsBoolean()) {
          elections += runFailovers(ELECTIONS - elections, useful);
          LOG.info("failover warm-up has held {} of {} elections", elections, ELECTIONS);
          // The warm-up itself may be what overloads the node.
          interval = interval.plus(delay);
        }
      }
      completed = true;
    } catch (IOException | InterruptedException | TimeoutException | RuntimeException e) {
      logFailure(e);
    }
  }

  private void logFailure(Exception e) {
    if (stopping.getCount() > 0) {
      LOG.info("failover warm-up failed; the first failover will be slower: {}", e.toString());
    }
  }

  /**
   * Gives real work priority. The wait is bounded, because a cluster that is always busy also needs
   * its first failover to be fast.
   */
  private void awaitIdleCpus(Deadline deadline) throws InterruptedException {
    var system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    // Each reading covers the time since the previous one.
    var _ = system.getCpuLoad();
    do {
      sleep(LOAD_INTERVAL);
    } while (system.getCpuLoad() >= BUSY_LOAD && !deadline.isPast());
  }

  /** Holds up to {@code count} elections, and returns how many were held. */
  private int runFailovers(int count, BooleanSupplier useful)
      throws IOException, InterruptedException, TimeoutException {
    PeerVerifier verifier = PeerVerifier.withoutMembers(security.forLoopback());
    Map<WarmupMember, WarmupNode> nodes = new HashMap<>();
    try (var group = new WarmupGroup(directory, verifier);
        var started = new CloseableStack()) {
      group.members().forEach(it -> nodes.put(it, started.add(new WarmupNode(it, verifier))));
      WarmupMember leader = awaitLeader(group, 0);
      int elections = 0;
      for (; elections < count && useful.getAsBoolean(); elections++) {
        WarmupNode node = Objects.requireNonNull(nodes.get(leader));
        write(node);
        long term = leader.leadership().term();
        // A member can only detect the loss of an established connection.
        await(
            "peer connections",
            () -> nodes.values().stream().allMatch(it -> it.connectedPeers() == nodes.size() - 1));
        node.close();
        WarmupMember next = awaitLeader(group, term);
        nodes.put(leader, started.add(new WarmupNode(leader, verifier)));
        leader = next;
      }
      return elections;
    }
  }

  private void write(WarmupNode leader) throws InterruptedException, TimeoutException {
    StreamObserver<ClientFrame> client = leader.connectClient();
    for (int put = 1; put <= PUTS_PER_LEADER; put++) {
      client.onNext(WarmupNode.put(put));
      int sent = put;
      if (sent % PUTS_PER_BURST == 0) {
        await("replies", () -> leader.acknowledged() == sent);
      }
    }
    client.onCompleted();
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
