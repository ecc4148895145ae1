package io.quorate.server.ratis;

import io.quorate.server.concurrent.ThreadProgress;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.ratis.log.LogSegmentFile;
import io.quorate.server.storage.datadir.GroupDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.LastLeaderContact;
import org.apache.ratis.server.impl.VoteFile;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps one Ratis division (this node's member of a Raft group), and tracks whether it is running,
 * its epoch, its membership and its failures. One thread starts and stops the division; any thread
 * may read its status.
 */
final class LocalRaftMember implements RaftMemberLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(LocalRaftMember.class);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration NO_TIMEOUT = Duration.ofDays(365);

  private final RaftServerHost host;
  private final String self;
  private final GroupSpec spec;
  private final RaftGroupId group;
  private final RaftAdminRequestFactory requests;
  private final PendingEntries pending;
  private final RaftEventExecutor events;
  private final PeerAddressRegistry registry;
  private final MemberFullSync fullSync;
  private final RaftSelfCheck selfCheck;
  final ThreadProgress.Steps selfChecks = new ThreadProgress.Steps();

  private volatile GroupSpec origin;
  private volatile RaftServer.@Nullable Division current;
  private volatile @Nullable Throwable logFailure;
  private volatile @Nullable Throwable applyFailure;
  private volatile @Nullable CachedMembership cached;
  private volatile Membership lastKnown = new Membership(Set.of(), Set.of(), Set.of(), List.of());

  /**
   * The Ratis division (local Raft member) that is currently starting or has failed to start, or
   * null if there is none.
   */
  private volatile RaftServer.@Nullable Division startingDivision;

  /**
   * The pending request to start the local Raft member, or null if no start is in progress. Written
   * only by the thread that starts and stops the member.
   */
  private volatile @Nullable CompletableFuture<RaftClientReply> pendingStart;

  private record CachedMembership(
      RaftConfiguration configuration, Map<String, PeerAddress> registry, Membership membership) {}

  LocalRaftMember(
      RaftServerHost host,
      GroupSpec spec,
      RaftAdminRequestFactory requests,
      PendingEntries pending,
      RaftEventExecutor events,
      PeerAddressRegistry registry,
      MemberFullSync fullSync,
      RaftSelfCheck selfCheck) {
    this.host = host;
    this.self = host.self();
    this.spec = spec;
    this.origin = spec;
    this.group = RaftServerHost.id(spec);
    this.requests = requests;
    this.pending = pending;
    this.events = events;
    this.registry = registry;
    this.fullSync = fullSync;
    this.selfCheck = selfCheck;
  }

  /** Records the Ratis division (local Raft member) that is being started. Thread-safe. */
  void onStarting(RaftServer.Division division) {
    startingDivision = division;
  }

  private void onStarted() throws IOException {
    current = host.server().getDivision(group);
    startingDivision = null;
    events.leadershipChanged();
  }

  RaftServer.@Nullable Division current() {
    return current;
  }

  /**
   * Returns the Ratis division (the local Raft member) as soon as Ratis has created it, even if it
   * is still starting. Returns null if it is stopped.
   */
  RaftServer.@Nullable Division ratisDivision() {
    try {
      return host.server().getDivision(group);
    } catch (IOException e) {
      return null;
    }
  }

  /**
   * Returns the current term. This also works while the local Raft member is starting, because the
   * member can win an election before its startup has completed.
   */
  long currentTerm() {
    RaftServer.Division known = ratisDivision();
    return known == null ? 0 : known.getInfo().getCurrentTerm();
  }

  String self() {
    return self;
  }

  /** Returns the specification with which this node entered its current epoch. */
  GroupSpec origin() {
    return origin;
  }

  void setOrigin(GroupSpec next) {
    origin = next;
  }

  /** Returns the last index of the local log, whether or not that entry is committed. */
  long lastIndex() {
    RaftServer.Division division = current;
    return division == null ? -1 : division.getRaftLog().getNextIndex() - 1;
  }

  Optional<Duration> sinceLeaderContact() {
    RaftServer.Division division = current;
    return division == null ? Optional.empty() : LastLeaderContact.since(division);
  }

  /** Fails the pending proposals and notifies the listeners, both on the Raft events thread. */
  void onFailure(String reason) {
    events.run(() -> pending.failAll(reason));
    events.leadershipChanged();
  }

  /**
   * Returns the group's current membership, or the last known membership if the local Raft member
   * is stopped.
   */
  @SuppressWarnings("ReferenceEquality")
  Membership membership() {
    RaftServer.Division division = current;
    if (division == null) {
      return lastKnown;
    }
    RaftConfiguration configuration = division.getRaftConf();
    Map<String, PeerAddress> names = registry.peers();
    CachedMembership last = cached;
    // Both objects are immutable, so comparing references is enough to detect a change.
    if (last == null || last.configuration != configuration || last.registry != names) {
      last =
          new CachedMembership(
              configuration, names, RaftPeerConverter.membership(configuration, names));
      cached = last;
    }
    return last.membership;
  }

  /**
   * Records that writing to the Raft log has failed. Returns whether this is the first such failure
   * since the local Raft member started.
   */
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
  public Optional<String> failureReason() {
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
      return Optional.of("the local Raft member is " + lifeCycle);
    }
    if (!division.getRaftLog().isOpened()) {
      return Optional.of("the log is closed");
    }
    return Optional.empty();
  }

  @Override
  public void repairVoteFile() throws IOException {
    RaftServer.Division division = current;
    if (division != null
        && division.getInfo().getLifeCycleState() == LifeCycle.State.RUNNING
        && (VoteFile.isStuckCandidate(division) || !VoteFile.isCurrent(division))) {
      VoteFile.repair(division);
    }
  }

  @Override
  public void runSelfCheck() {
    RaftServer.Division division = current;
    if (division != null) {
      selfChecks.begin();
      try {
        var _ = selfCheck.run(division);
      } finally {
        selfChecks.end();
      }
    }
  }

  @Override
  public boolean isStarting() {
    RaftServer.Division division = current;
    return division != null && division.getInfo().getLifeCycleState() == LifeCycle.State.STARTING;
  }

  @Override
  public boolean logIsFull() {
    Throwable failure = logFailure != null ? logFailure : applyFailure;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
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
      pending.failAll("the local Raft member was stopped");
      events.leadershipChanged();
    }
  }

  @Override
  public void deleteLogSegments(long upTo) throws IOException {
    LogSegmentFile.delete(directory().log(), upTo);
  }

  @Override
  public boolean hasDownloadedSnapshot() {
    return fullSync.isDownloaded();
  }

  @Override
  public void installSnapshot() throws IOException {
    fullSync.install();
  }

  GroupDirectory directory() {
    return new GroupDirectory(host.hosted(group).settings().storage().resolve(spec.groupId()));
  }

  @Override
  public void start() throws IOException {
    if (events.isStopped()) {
      throw new IOException("the group has been closed");
    }
    CompletableFuture<RaftClientReply> start = pendingStart;
    // If an earlier start request timed out, Ratis is still processing it and would reject a
    // second one, so keep waiting for the same request.
    if (start == null || start.isCompletedExceptionally()) {
      closeFailedStart();
      start = requestStart();
      pendingStart = start;
    }
    // Use no timeout when the Raft member first starts in this process. Startup reads the whole
    // log, which can take long, and a retry would only start over.
    join(start, lastKnown.peers().isEmpty() ? NO_TIMEOUT : REQUEST_TIMEOUT);
    pendingStart = null;
    onStarted();
  }

  /**
   * Closes the Ratis division (local Raft member) that a failed start left behind. Ratis abandons
   * it with its directory locked and its log and state machine open, which would make every later
   * start fail.
   */
  private void closeFailedStart() throws IOException {
    RaftServer.Division failed = startingDivision;
    if (failed != null) {
      failed.close();
      // Close the state machine here, because Ratis' updater thread, which normally closes it, does
      // not do so after a failed start.
      failed.getStateMachine().close();
      startingDivision = null;
    }
  }

  private CompletableFuture<RaftClientReply> requestStart() {
    logFailure = null;
    applyFailure = null;
    boolean isNew = lastKnown.peers().isEmpty() && Files.notExists(directory().root());
    // LogConfiguration sets the members as soon as the log is open. Ratis 3.3.1 would write members
    // in the request to a file, and refuse to start once that is empty or names other members.
    return host.open(requests.addGroup(List.of(), List.of()), isNew);
  }

  /**
   * Stops the local Raft member permanently and unregisters the group from the {@link
   * RaftServerHost}.
   */
  void close() {
    CompletableFuture<RaftClientReply> start = pendingStart;
    try {
      // Wait for a pending start, because Ratis cannot remove a group that is still starting.
      if (start != null) {
        join(start);
        startingDivision = null;
      }
    } catch (IOException e) {
      LOG.debug(
          "the pending start of the local Raft member failed during shutdown: {}", e.toString());
    }
    try {
      join(host.close(requests.removeGroup()));
    } catch (IOException e) {
      // Ignore the failure, which is expected if the Raft member has already been stopped.
      LOG.debug("failed to close the local Raft member: {}", e.toString());
    }
    try {
      closeFailedStart();
    } catch (IOException e) {
      LOG.warn(
          "cannot close the local Raft member left behind by a failed start: {}", e.toString());
    }
    host.unregister(group);
  }

  static void join(CompletableFuture<RaftClientReply> call) throws IOException {
    join(call, REQUEST_TIMEOUT);
  }

  private static void join(CompletableFuture<RaftClientReply> call, Duration timeout)
      throws IOException {
    try {
      RaftClientReply reply = call.get(timeout.toSeconds(), TimeUnit.SECONDS);
      if (reply.getException() != null) {
        throw reply.getException();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    } catch (TimeoutException e) {
      throw new IOException("Ratis did not respond within " + timeout.toSeconds() + " s", e);
    }
  }
}
