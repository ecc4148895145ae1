package io.quorate.server.warmup;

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
 * On its own thread, it warms up the HTTP server. It then repeatedly writes to the leader of a
 * temporary in-process Raft group, closes that leader's peer connections, and waits for another
 * member to be elected.
 */
public final class FailoverJitWarmup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FailoverJitWarmup.class);

  /** Keeps the elections from competing with startup, and lets short-lived nodes skip them. */
  private static final Duration DELAY = Duration.ofSeconds(5);

  /** Spreads out the warm-ups of nodes that start at the same time. */
  private static final Duration MAX_JITTER = Duration.ofSeconds(3);

  /** How long a node that is the leader or is catching up keeps trying. */
  private static final Duration MAX_POSTPONEMENT = Duration.ofMinutes(10);

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
  private static final Duration STEP_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
  static final int ELECTIONS = 2;
  private static final int PUTS_PER_LEADER = 140;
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
   * @param restarted whether the node returns to an existing cluster, whose clients may move to it
   *     at any moment
   * @param http warms up the HTTP server, until the given condition asks it to stop
   * @param useful whether the node is ready and would benefit from a warm-up; checked before each
   *     election, which is postponed while this is false
   */
  public static FailoverJitWarmup start(
      Path directory,
      TransportSecurity security,
      boolean restarted,
      Consumer<BooleanSupplier> http,
      BooleanSupplier useful) {
    long jitter = ThreadLocalRandom.current().nextLong(MAX_JITTER.toMillis());
    Duration delay = DELAY.plusMillis(jitter);
    return new FailoverJitWarmup(
        directory, security, http, restarted ? Duration.ZERO : delay, delay, useful);
  }

  FailoverJitWarmup(
      Path directory,
      TransportSecurity security,
      Consumer<BooleanSupplier> http,
      Duration httpDelay,
      Duration delay,
      BooleanSupplier useful) {
    this.directory = directory;
    this.security = security;
    this.thread =
        NodeThreads.platform()
            .name("quorate-warmup")
            .start(() -> run(http, httpDelay, delay, useful));
  }

  boolean isCompleted() {
    return completed;
  }

  private void run(
      Consumer<BooleanSupplier> http, Duration httpDelay, Duration delay, BooleanSupplier useful) {
    try {
      Deadline deadline = Deadline.after(MAX_POSTPONEMENT);
      sleep(httpDelay);
      try {
        http.accept(() -> stopping.getCount() == 0);
      } catch (IllegalStateException e) {
        logFailure(e);
      }
      int elections = 0;
      while (elections < ELECTIONS) {
        while (!useful.getAsBoolean()) {
          if (deadline.isPast()) {
            return;
          }
          sleep(CHECK_INTERVAL);
        }
        sleep(delay);
        if (useful.getAsBoolean()) {
          elections += runFailovers(ELECTIONS - elections, useful);
          LOG.info("failover warm-up has held {} of {} elections", elections, ELECTIONS);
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
