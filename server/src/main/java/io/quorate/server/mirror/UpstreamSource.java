package io.quorate.server.mirror;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.command.TermIndex;
import io.quorate.command.UnknownEntryVersionException;
import io.quorate.proto.internal.v1.TailEnd;
import io.quorate.proto.internal.v1.TailStart;
import io.quorate.proto.internal.v1.UpstreamInfo;
import io.quorate.proto.internal.v1.UpstreamNode;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.Topology;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.CoalescingSignal;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.MirrorSettings;
import io.quorate.server.config.ReplicationSettings;
import io.quorate.server.peer.LogShippingClient;
import io.quorate.server.request.read.ConfirmedReadIndex;
import io.quorate.server.request.read.ReadIndexResolver;
import io.quorate.server.request.read.RequestCoalescer;
import io.quorate.server.shipping.ShippingException;
import io.quorate.server.shipping.Upstream;
import io.quorate.server.storage.disk.DiskSpace;
import io.quorate.server.storage.disk.DiskSpaceMonitor;
import io.quorate.status.MirrorReports;
import io.quorate.store.CorruptStateException;
import io.quorate.store.StorageException;
import io.quorate.store.StorageFullException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the log of a member or another mirror, and lets further mirrors follow this one.
 *
 * <p>One thread connects to an upstream, applies its entries, and performs full syncs. The other
 * methods only read what that thread has published.
 */
final class UpstreamSource implements MirrorSource {
  private static final Logger LOG = LoggerFactory.getLogger(UpstreamSource.class);
  private static final Duration FAILED_SYNC_DELAY = Duration.ofSeconds(2);
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);
  private static final Duration MAX_STATUS_TIMEOUT = Duration.ofSeconds(3);

  /** What the mirror is doing, in the terms of {@link MirrorStatus}. */
  private record Activity(String state, String reason) {}

  private final MirrorContext context;
  private final MirrorState state;
  private final MirrorLog log;
  private final LongAdder bytesReceived = new LongAdder();
  private final LogShippingClient client;
  private final UpstreamSelector selector;
  private final FullSync fullSync;
  private final CoalescingSignal stop = new CoalescingSignal();
  private final Map<Consistency, RequestCoalescer<ConfirmedReadIndex>> rounds =
      new EnumMap<>(Consistency.class);
  private final ReadIndexResolver readIndexes;
  private final Thread thread = NodeThreads.platform().name("quorate-mirror").unstarted(this::run);

  /** The last problem that was logged for each address. Only the mirror's thread accesses it. */
  private final Map<String, String> logged = new HashMap<>();

  private volatile Activity activity = new Activity(MirrorStatusReporter.STARTING, "");

  /** The current stream, or the one that led to the current full sync. */
  private volatile @Nullable UpstreamSession session;

  /** The last description of an upstream that accepted this mirror. */
  private volatile UpstreamInfo lastInfo = UpstreamInfo.getDefaultInstance();

  private volatile boolean closed;

  UpstreamSource(MirrorContext context) throws IOException {
    this.context = context;
    this.state = context.state();
    this.log =
        new MirrorLog(
            state.directory().root().resolve("log"),
            context.config().get(MirrorSettings.LOG_RETENTION_BYTES));
    this.client = new LogShippingClient(context.channels(), bytesReceived::add);
    this.selector = new UpstreamSelector(context, client);
    this.fullSync = new FullSync(context, client, log, bytesReceived);
    for (var level : List.of(Consistency.LINEARIZABLE, Consistency.LEASE, Consistency.BOUNDED)) {
      rounds.put(level, new RequestCoalescer<>(() -> requestReadIndex(level)));
    }
    this.readIndexes =
        new ReadIndexResolver(
            level -> Objects.requireNonNull(rounds.get(level)).join(),
            delay ->
                new CompletableFuture<Void>()
                    .completeOnTimeout(null, delay.toNanos(), TimeUnit.NANOSECONDS),
            () -> topology().getLeader());
    state.useLogStart(() -> log.firstIndex().orElse(state.applied().index() + 1) - 1);
  }

  @Override
  public void start() throws IOException {
    log.open(state.applied());
    replay();
    thread.start();
  }

  /** Applies the entries of the local log that the state lacks, because they were not flushed. */
  private void replay() {
    TermIndex from = state.applied();
    try {
      if (state.unusableReason().isEmpty()) {
        log.replay(from.index(), state::apply);
      }
    } catch (IOException | UnknownEntryVersionException | StorageFullException e) {
      LOG.warn("cannot replay the local log after {}: {}", state.applied(), e.getMessage());
    } catch (ShippingException | RuntimeException e) {
      state.markUnusable("replaying the local log failed: " + e.getMessage());
    }
    if (!state.applied().equals(from)) {
      LOG.info("replayed the local log from {} to {}", from, state.applied());
    }
  }

  private void run() {
    List<String> preferred = List.of();
    while (!closed) {
      try {
        if (hasDiskSpace()) {
          preferred = connect(preferred);
        } else if (activity.state().equals(MirrorReports.DISK_FULL)) {
          reportSuspension();
          continue;
        }
      } catch (UnknownEntryVersionException e) {
        halt(e);
        while (!closed) {
          reportSuspension();
        }
        return;
      } catch (IOException | RuntimeException e) {
        onStorageFailure(e);
      }
      if (preferred.isEmpty() || !activity.state().equals(MirrorReports.FOLLOWING)) {
        // The jitter keeps two mirrors that name each other from retrying in lockstep.
        Duration delay = context.config().get(ReplicationSettings.RECONNECT_DELAY);
        pause(delay.multipliedBy(ThreadLocalRandom.current().nextInt(50, 100)).dividedBy(100));
      }
    }
  }

  /**
   * Sends this mirror's state to all upstreams, so that the cluster's status shows why it is not
   * following. The upstreams end these streams. Blocks for {@link #REPORT_INTERVAL}.
   */
  private void reportSuspension() {
    TailStart start = UpstreamSession.startMessage(context);
    var streams = selector.all().stream().map(address -> client.tail(address, start)).toList();
    pause(REPORT_INTERVAL);
    streams.forEach(LogShippingClient.Tail::close);
  }

  /**
   * Tries the configured upstreams and then the fallbacks, until one of them has served this mirror
   * for a while or has provided a snapshot.
   *
   * @param preferred the addresses to try first
   * @return the addresses to try first next time
   */
  private List<String> connect(List<String> preferred) throws IOException {
    var problems = new LinkedHashMap<String, String>();
    for (List<String> addresses : selector.candidates(preferred)) {
      var syncs = new ArrayList<UpstreamSession>();
      for (String address : addresses) {
        if (closed) {
          return List.of();
        }
        var attempt = new UpstreamSession(context, log, selector, address, this::onAccepted);
        session = attempt;
        TailEnd end = attempt.run(client, () -> closed);
        session = null;
        if (attempt.needsFullSync()) {
          syncs.add(attempt);
          // Another upstream may still have the entries that this one has purged.
          if (state.needsFullSync()) {
            break;
          }
        } else if (attempt.hasFollowed()) {
          return onDisconnected(attempt, end);
        } else {
          problems.put(address, end.getMessage());
          logOnce(address, "cannot follow " + address + ": " + end.getMessage());
        }
      }
      for (UpstreamSession attempt : syncs) {
        Optional<String> problem = sync(attempt);
        if (problem.isEmpty()) {
          return List.of(attempt.address());
        }
        problems.put(attempt.address(), problem.get());
      }
      showDisconnected(problems);
      if (!syncs.isEmpty() && state.unusableReason().isEmpty()) {
        pause(FAILED_SYNC_DELAY);
      }
    }
    return List.of();
  }

  private void showDisconnected(Map<String, String> problems) {
    String reason =
        problems.entrySet().stream()
            .map(problem -> "cannot follow " + problem.getKey() + ": " + problem.getValue())
            .collect(Collectors.joining("; "));
    activity =
        state
            .unusableReason()
            .map(cause -> new Activity(MirrorStatusReporter.DIVERGED, cause + "; " + reason))
            .orElse(new Activity(MirrorStatusReporter.DISCONNECTED, reason));
  }

  /** Runs whenever an upstream that sends the log to this mirror has described itself. */
  private void onAccepted(UpstreamInfo info) {
    lastInfo = info;
    activity = new Activity(MirrorReports.FOLLOWING, "");
    logged.clear();
    selector.remember(info);
    fullSync.discardPartial();
  }

  private List<String> onDisconnected(UpstreamSession ended, TailEnd end) {
    String address = ended.address();
    Optional<String> next = ended.switchTarget();
    if (next.isPresent()) {
      LOG.info("switching from upstream {} to {}: {}", address, next.get(), end.getMessage());
      return List.of(next.get(), address);
    }
    showDisconnected(Map.of(address, end.getMessage()));
    if (!closed) {
      LOG.warn("stopped following {} at {}: {}", address, state.applied(), end.getMessage());
    }
    // An upstream that has just failed may be unresponsive, so try the others before it.
    return context.config().upstreams().stream().filter(it -> !it.equals(address)).toList();
  }

  /** Replaces the data with a snapshot. Returns the reason if that fails. */
  private Optional<String> sync(UpstreamSession attempt) {
    String address = attempt.address();
    String cause = state.unusableReason().orElse(attempt.end().getMessage());
    session = attempt;
    lastInfo = attempt.info();
    activity = new Activity(MirrorReports.SYNCING, cause);
    try {
      fullSync.run(address, attempt.info().getGroupId(), attempt.end(), cause);
      activity = new Activity(MirrorReports.FOLLOWING, "");
      return Optional.empty();
    } catch (IOException | StorageException | RequestException e) {
      String problem =
          "the full sync failed: "
              + (e instanceof RequestException request
                  ? request.error().getMessage()
                  : e.getMessage());
      logOnce(address, "cannot follow " + address + ": " + problem);
      return Optional.of(problem);
    } finally {
      session = null;
    }
  }

  /** Returns whether entries can be stored. Reopens the data if a full disk has made it fail. */
  private boolean hasDiskSpace() throws IOException {
    DiskSpaceMonitor disk = context.disk();
    boolean failed =
        state.local().diskFullReason().isPresent()
            || (!state.local().isOpen() && state.unusableReason().isEmpty());
    if (failed) {
      disk.release();
    }
    if (disk.space() == DiskSpace.FULL) {
      fullSync.discardPartial();
      log.purge(0, state.local().durable().index());
      String reason =
          "the disk is full, so this mirror applies no entries; add space to node.data_dir";
      activity = new Activity(MirrorReports.DISK_FULL, reason);
      logOnce("disk", reason);
    } else if (activity.state().equals(MirrorReports.DISK_FULL)) {
      activity = new Activity(MirrorStatusReporter.DISCONNECTED, "");
    }
    if (failed && disk.hasReserve()) {
      state.reopen();
      replay();
    }
    return disk.space() != DiskSpace.FULL && !failed;
  }

  private void onStorageFailure(Exception failure) {
    session = null;
    String reason = "cannot store log entries: " + failure;
    activity = new Activity(MirrorStatusReporter.DISCONNECTED, reason);
    logOnce("storage", reason);
    if (failure instanceof StorageFullException) {
      state.local().markDiskFull(reason);
    } else if (failure instanceof CorruptStateException corrupt) {
      state.onCorruption(corrupt);
    }
  }

  private void halt(UnknownEntryVersionException cause) {
    String reason =
        "%s. Until then, it serves its data as of %s"
            .formatted(cause.getMessage(), state.applied());
    activity = new Activity(MirrorReports.HALTED, reason);
    session = null;
    LOG.error("this mirror has stopped following: {}", reason);
  }

  private void logOnce(String subject, String problem) {
    // Positions and durations change between attempts, although the problem is the same.
    String kind = problem.replaceAll("\\d+", "");
    if (!closed && !kind.equals(logged.put(subject, kind))) {
      LOG.warn("{}", problem);
    }
  }

  private void pause(Duration delay) {
    if (!closed) {
      stop.await(delay);
    }
  }

  @Override
  public void describe(MirrorStatus.Builder status) {
    Activity now = activity;
    status
        .setState(now.state())
        .setReason(now.reason())
        .setBytesReceived(bytesReceived.sum())
        .setFullSyncs(fullSync.completed());
    List<UpstreamNode> path = lastInfo.getPathList();
    if (!path.isEmpty()) {
      status.setUpstream(path.getLast().getName()).setUpstreamId(path.getLast().getNodeId());
    }
    following()
        .flatMap(UpstreamSession::confirmationProblem)
        .ifPresent(problem -> status.setReason("no leader confirms the data: " + problem));
  }

  private Optional<UpstreamSession> following() {
    return Optional.ofNullable(session)
        .filter(it -> it.hasFollowed() && activity.state().equals(MirrorReports.FOLLOWING));
  }

  @Override
  public boolean confirmsReads() {
    return true;
  }

  @Override
  public CompletableFuture<ConfirmedReadIndex> readIndex(Consistency level, Deadline deadline) {
    return readIndexes.get(level, deadline);
  }

  private CompletableFuture<ConfirmedReadIndex> requestReadIndex(Consistency level) {
    return following()
        .map(current -> current.readIndex(level))
        .orElseGet(() -> CompletableFuture.failedFuture(cutOff()));
  }

  private RequestException cutOff() {
    Activity now = activity;
    return RequestException.unavailable(
        "mirror %s has no path to a member: %s"
            .formatted(
                context.config().nodeName(),
                now.state().equals(MirrorReports.FOLLOWING)
                    ? "its upstream is disconnected"
                    : now.reason().isEmpty() ? "it is " + now.state() : now.reason()));
  }

  @Override
  public Topology topology() {
    return lastInfo.getTopology();
  }

  @Override
  public CompletableFuture<ClusterStatus> clusterStatus(Deadline deadline) {
    UpstreamSession current = session;
    if (current == null || !UpstreamSelector.startsAtMember(current.info())) {
      return CompletableFuture.failedFuture(cutOff());
    }
    // Leave time to respond with this mirror's own view.
    Duration left = deadline.remaining().multipliedBy(4).dividedBy(5);
    return client
        .status(current.address(), Collections.min(List.of(left, MAX_STATUS_TIMEOUT)))
        .exceptionally(failure -> {
          throw RequestException.unavailable(
              "mirror %s received no status from %s: %s"
                  .formatted(
                      context.config().nodeName(),
                      current.address(),
                      ExceptionCauses.of(failure).getMessage()));
        });
  }

  @Override
  public List<CompletableFuture<ClusterStatus>> probeUpstreams(Duration timeout) {
    return selector.all().stream().map(address -> client.status(address, timeout)).toList();
  }

  @Override
  public RequestException readOnlyError() {
    String leader = topology().getLeader();
    return RequestException.notLeader(
        leader,
        "%s is a read-only mirror; send writes to the leader%s"
            .formatted(context.config().nodeName(), leader.isEmpty() ? "" : " at " + leader));
  }

  @Override
  public Upstream asUpstream() {
    return new MirrorUpstream(context, this, log, () -> following().map(UpstreamSession::info));
  }

  @Override
  public void close() {
    closed = true;
    stop.signal();
    fullSync.close();
    Uninterruptibles.joinUninterruptibly(thread);
    try {
      log.close();
    } catch (IOException e) {
      LOG.warn("cannot close the local log", e);
    }
  }
}
