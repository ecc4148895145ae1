package io.quorate.server.mirror;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.Topology;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ReloadResult;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.CoalescingSignal;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.MirrorSettings;
import io.quorate.server.request.read.ConfirmedReadIndex;
import io.quorate.server.request.read.RequestCoalescer;
import io.quorate.server.shipping.Upstream;
import io.quorate.store.StorageException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The source of a file-based replica, which serves a backup repository and never contacts the
 * cluster. It loads the repository at startup, repeatedly until it has data, and on each reload.
 */
final class RepositorySource implements MirrorSource {
  private static final Logger LOG = LoggerFactory.getLogger(RepositorySource.class);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(5);
  private static final String SERVING = "serving";

  private final MirrorState state;
  private final String name;
  private final String repository;
  private final RepositoryLoader loader;
  private final CoalescingSignal stop = new CoalescingSignal();
  private final Thread thread = NodeThreads.platform().name("quorate-reload").unstarted(this::run);

  private final RequestCoalescer<ReloadResult> reloads =
      new RequestCoalescer<>(() ->
          CompletableFuture.supplyAsync(
              this::reload, task -> NodeThreads.platform().name("quorate-reload").start(task)));

  /** Why the last reload failed or skipped the newest copy, or an empty string. */
  private volatile String problem = "";

  private volatile boolean closed;

  RepositorySource(MirrorContext context) {
    this.state = context.state();
    this.name = context.config().nodeName();
    this.repository = context.config().get(MirrorSettings.REPOSITORY);
    this.loader = new RepositoryLoader(context, () -> closed);
    state.keepReplacedDataForScans();
  }

  @Override
  public void start() {
    thread.start();
  }

  private void run() {
    do {
      try {
        var _ = reload();
        return;
      } catch (RequestException e) {
        LOG.debug("the first load failed", e);
      }
      stop.await(RETRY_INTERVAL);
    } while (!closed && state.notServingReason().isPresent());
  }

  /** Starts a {@link #reload}. The requests that arrive during a reload share the next one. */
  CompletableFuture<ReloadResult> reloadAsync() {
    return reloads.join().copy();
  }

  /**
   * Switches to the newest complete copy in the repository. Blocks, also while another reload runs.
   *
   * @throws RequestException REFUSED if the repository has no such copy that is at least as new as
   *     the served data, or UNAVAILABLE after an I/O error
   */
  private synchronized ReloadResult reload() {
    if (closed) {
      throw RequestException.unavailable(name + " is shutting down");
    }
    try {
      ReloadResult result = loader.load();
      report(Objects.requireNonNullElse(result.warning(), ""));
      if (result.changed()) {
        LOG.info("serving index {} of {} (backup {})", result.index(), repository, result.backup());
      }
      return result;
    } catch (RequestException e) {
      throw RequestException.refused(failure(e.error().getMessage()));
    } catch (IllegalArgumentException e) {
      throw RequestException.refused(failure(String.valueOf(e.getMessage())));
    } catch (IOException | StorageException e) {
      throw RequestException.unavailable(failure(e.toString()));
    }
  }

  private String failure(String cause) {
    report("cannot load %s: %s".formatted(repository, cause));
    return state.notServingReason().isPresent()
        ? problem
        : "%s; this replica keeps serving index %d".formatted(problem, state.applied().index());
  }

  private void report(String current) {
    if (!current.isEmpty() && !current.equals(problem) && !closed) {
      LOG.warn("{}", current);
    }
    problem = current;
  }

  @Override
  public void describe(MirrorStatus.Builder status) {
    String reason = problem;
    String withoutData =
        reason.isEmpty() ? MirrorStatusReporter.STARTING : MirrorStatusReporter.DISCONNECTED;
    status
        .setRepository(repository)
        .setReason(reason)
        .setFullSyncs(loader.fullCopies())
        .setState(state.notServingReason().isEmpty() ? SERVING : withoutData);
  }

  @Override
  public boolean confirmsReads() {
    return false;
  }

  @Override
  public CompletableFuture<ConfirmedReadIndex> readIndex(Consistency level, Deadline deadline) {
    return CompletableFuture.failedFuture(
        RequestException.invalid(
            "%s is a file-based replica, which cannot serve %s reads because it does not contact the cluster; set consistency=eventual (in Java, call consistency(Consistency.EVENTUAL) on the client builder), or read from a member or a mirror"
                .formatted(name, level.name().toLowerCase(Locale.ROOT))));
  }

  @Override
  public Topology topology() {
    return Topology.getDefaultInstance();
  }

  @Override
  public CompletableFuture<ClusterStatus> clusterStatus(Deadline deadline) {
    return CompletableFuture.failedFuture(
        RequestException.unavailable(
            name + " is a file-based replica, which does not contact the cluster"));
  }

  @Override
  public List<CompletableFuture<ClusterStatus>> probeUpstreams(Duration timeout) {
    return List.of();
  }

  @Override
  public RequestException readOnlyError() {
    return RequestException.refused(
        name + " is a read-only, file-based replica; send writes to a member of the cluster");
  }

  @Override
  public Upstream asUpstream() {
    throw RequestException.refused(
        name + " is a file-based replica, which has no log; follow a member or a mirror");
  }

  @Override
  public void close() {
    closed = true;
    stop.signal();
    Uninterruptibles.joinUninterruptibly(thread);
    synchronized (this) {
      // Acquiring the lock waits for a reload that a request has started.
      problem = "";
    }
  }
}
