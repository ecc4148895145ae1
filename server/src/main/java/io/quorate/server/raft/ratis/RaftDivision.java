package io.quorate.server.raft.ratis;

import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.ratis.log.LogSegmentFile;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.VoteFile;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A division of the RaftServer: running or stopped, its configuration, and what has failed in it.
 * Stopped and started by one thread, read by any.
 */
final class RaftDivision implements DivisionLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(RaftDivision.class);
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Duration FOREVER = Duration.ofDays(365);

  private final RatisHost host;
  private final GroupSpec origin;
  private final RaftGroupId group;
  private final RaftRequests requests;
  private final PendingEntries pending;
  private final RaftEvents events;
  private final Supplier<Map<String, PeerAddress>> registry;

  private volatile RaftServer.@Nullable Division current;
  private volatile @Nullable Throwable logFailure;
  private volatile @Nullable Throwable applyFailure;
  private volatile @Nullable CachedMembership cached;
  private volatile Membership lastKnown = new Membership(Set.of(), Set.of(), Set.of(), List.of());

  /** Is starting, or its start has failed. */
  private volatile RaftServer.@Nullable Division begun;

  /** A start that is not known to have ended. Only changed by the thread that starts and stops. */
  private volatile @Nullable CompletableFuture<RaftClientReply> starting;

  private record CachedMembership(
      RaftConfiguration configuration, Map<String, PeerAddress> registry, Membership membership) {}

  RaftDivision(
      RatisHost host,
      GroupSpec origin,
      RaftRequests requests,
      PendingEntries pending,
      RaftEvents events,
      Supplier<Map<String, PeerAddress>> registry) {
    this.host = host;
    this.origin = origin;
    this.group = RatisHost.id(origin);
    this.requests = requests;
    this.pending = pending;
    this.events = events;
    this.registry = registry;
  }

  /** Ratis begins to start a division. Any thread. */
  void starting(RaftServer.Division division) {
    begun = division;
  }

  private void started() throws IOException {
    current = host.server().getDivision(group);
    begun = null;
    events.leadershipChanged();
  }

  RaftServer.@Nullable Division current() {
    return current;
  }

  /** As the division has it, or had it when it was stopped. */
  @SuppressWarnings(
      "ReferenceEquality") // both are replaced, never changed: the same object means no change
  Membership membership() {
    RaftServer.Division division = current;
    if (division == null) {
      return lastKnown;
    }
    RaftConfiguration configuration = division.getRaftConf();
    Map<String, PeerAddress> names = registry.get();
    CachedMembership last = cached;
    if (last == null || last.configuration != configuration || last.registry != names) {
      last = new CachedMembership(configuration, names, RaftPeers.membership(configuration, names));
      cached = last;
    }
    return last.membership;
  }

  /** Returns whether it is the first failure since the last start. */
  boolean logFailed(Throwable cause) {
    boolean first = logFailure == null;
    if (first) {
      logFailure = cause;
    }
    return first;
  }

  boolean isLogFailed() {
    return logFailure != null;
  }

  void applyFailed(Throwable cause) {
    applyFailure = cause;
  }

  @Override
  public Optional<String> trouble() {
    RaftServer.Division division = current;
    if (division == null || events.isStopped()) {
      return Optional.empty();
    }
    LifeCycle.State lifeCycle = division.getInfo().getLifeCycleState();
    if (isLogFailed()) {
      return Optional.of("the log cannot be written");
    }
    if (applyFailure != null) {
      return Optional.of("an entry could not be applied");
    }
    if (lifeCycle.isClosingOrClosed() || lifeCycle == LifeCycle.State.EXCEPTION) {
      return Optional.of("the division is " + lifeCycle);
    }
    if (!division.getRaftLog().isOpened()) {
      return Optional.of("the log is closed");
    }
    return Optional.empty();
  }

  @Override
  public void mendVote() throws IOException {
    RaftServer.Division division = current;
    if (division != null
        && division.getInfo().getLifeCycleState() == LifeCycle.State.RUNNING
        && (VoteFile.isStranded(division) || !VoteFile.isCurrent(division))) {
      VoteFile.mend(division);
    }
  }

  @Override
  public boolean isStarting() {
    RaftServer.Division division = current;
    return division != null && division.getInfo().getLifeCycleState() == LifeCycle.State.STARTING;
  }

  @Override
  public boolean logIsFull() {
    for (Throwable cause = logFailure; cause != null; cause = cause.getCause()) {
      if (String.valueOf(cause.getMessage()).contains("No space left on device")) {
        return true;
      }
    }
    return false;
  }

  @Override
  public @Nullable Throwable applyFailure() {
    return applyFailure;
  }

  @Override
  public boolean isStopped() {
    return current == null;
  }

  @Override
  public void stop() throws IOException {
    lastKnown = membership();
    try {
      join(host.close(requests.removeGroup()));
    } finally {
      current = null;
      pending.fail("the division was stopped");
      events.leadershipChanged();
    }
  }

  @Override
  public void dropLog(long upTo) throws IOException {
    LogSegmentFile.delete(folder().resolve("current"), upTo);
  }

  /** Fsyncs the directory of the log and its metadata. */
  void syncDirectory() throws IOException {
    DurableFiles.sync(folder().resolve("current"));
  }

  private Path folder() {
    return host.hosted(group).settings().storage().resolve(origin.groupId());
  }

  @Override
  public void start() throws IOException {
    CompletableFuture<RaftClientReply> start = starting;
    // Ratis goes on with a start that took us too long, and would refuse another one.
    if (start == null || start.isCompletedExceptionally()) {
      clearAway();
      start = begin();
      starting = start;
    }
    // The first one reads the whole log, and who waits for it would only begin again.
    join(start, lastKnown.peers().isEmpty() ? FOREVER : PATIENCE);
    starting = null;
    started();
  }

  /**
   * Of a start that failed Ratis forgets the division as it is: with the lock on its folder, an
   * open log and an open state, which would keep every later start from succeeding.
   */
  private void clearAway() throws IOException {
    RaftServer.Division failed = begun;
    if (failed != null) {
      failed.close();
      failed.getStateMachine().close(); // as a thread of the division does, had it come so far
      begun = null;
    }
  }

  private CompletableFuture<RaftClientReply> begin() {
    logFailure = null;
    applyFailure = null;
    Membership known = lastKnown;
    if (known.peers().isEmpty()) { // it has never run in this process
      return host.open(
          requests.addGroup(origin.voters(), origin.learners()), Files.notExists(folder()));
    }
    List<PeerAddress> voters =
        known.peers().stream().filter(peer -> known.voters().contains(peer.id())).toList();
    List<PeerAddress> learners =
        known.peers().stream().filter(peer -> known.learners().contains(peer.id())).toList();
    return host.open(requests.addGroup(voters, learners), false);
  }

  /** For good. */
  void close() {
    CompletableFuture<RaftClientReply> start = starting;
    try {
      if (start != null) { // Ratis cannot remove what is not there yet
        join(start);
        begun = null;
      }
    } catch (IOException e) {
      LOG.debug("not started: {}", e.toString());
    }
    try {
      join(host.close(requests.removeGroup()));
    } catch (IOException e) {
      LOG.debug("not closed: {}", e.toString()); // it was stopped before
    }
    try {
      clearAway();
    } catch (IOException e) {
      LOG.warn("what a failed start had left could not be closed: {}", e.toString());
    }
    host.forget(group);
  }

  static void join(CompletableFuture<RaftClientReply> call) throws IOException {
    join(call, PATIENCE);
  }

  private static void join(CompletableFuture<RaftClientReply> call, Duration patience)
      throws IOException {
    try {
      RaftClientReply reply = call.get(patience.toSeconds(), TimeUnit.SECONDS);
      if (reply.getException() != null) {
        throw reply.getException();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    } catch (TimeoutException e) {
      throw new IOException("Ratis did not answer within " + patience.toSeconds() + " s", e);
    }
  }
}
