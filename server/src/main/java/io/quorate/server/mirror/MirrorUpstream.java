package io.quorate.server.mirror;

import io.quorate.proto.internal.v1.TailReadIndexReply;
import io.quorate.proto.internal.v1.UpstreamInfo;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Consistency;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.RetainedLog;
import io.quorate.server.request.read.ConfirmedReadIndex;
import io.quorate.server.shipping.Upstream;
import io.quorate.server.storage.state.LocalState;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Presents a mirror as the upstream of further mirrors.
 *
 * @param above supplies the description of this mirror's own upstream, while it follows one
 */
record MirrorUpstream(
    MirrorContext context,
    MirrorSource source,
    RetainedLog log,
    Supplier<Optional<UpstreamInfo>> above)
    implements Upstream {
  /** The age up to which a confirmation is passed on in response to a heartbeat. */
  private static final long RECENT_MS = UpstreamSession.STALE_AFTER.toMillis();

  @Override
  public LocalState state() {
    return context.state().local();
  }

  @Override
  public UpstreamInfo info() {
    return UpstreamInfo.newBuilder()
        .setCluster(context.config().cluster())
        .setGroupId(context.state().groupId())
        .addAllPath(above.get().map(UpstreamInfo::getPathList).orElse(List.of()))
        .addPath(context.self())
        .setTopology(context.reporter().current())
        .build();
  }

  @Override
  public Optional<String> refusal() {
    String name = context.config().nodeName();
    return context.state().hasData()
        ? context.state().notServingReason().map(reason -> name + " is not serving: " + reason)
        : Optional.of(
            name
                + " is a mirror that has no data yet; if mirrors name only each other, add a member"
                + " to mirror.upstreams");
  }

  @Override
  public CompletableFuture<TailReadIndexReply> readIndex(Consistency level, Deadline deadline) {
    if (level != Consistency.EVENTUAL) {
      return source.readIndex(level, deadline).thenApply(MirrorUpstream::reply);
    }
    ConfirmedReadIndex latest = context.state().confirmation();
    return latest == null
        ? CompletableFuture.failedFuture(
            RequestException.unavailable("no leader has confirmed the upstream's data yet"))
        : CompletableFuture.completedFuture(reply(latest));
  }

  private static TailReadIndexReply reply(ConfirmedReadIndex point) {
    return TailReadIndexReply.newBuilder()
        .setTerm(point.term())
        .setIndex(point.index())
        .setConfirmedAgeMs(point.ageMs(System.nanoTime()))
        .build();
  }

  /**
   * Forwards the request only while this mirror is current, because other mirrors use the status to
   * choose an upstream, and to decide whether they may replace their data with this mirror's.
   */
  @Override
  public CompletableFuture<ClusterStatus> clusterStatus(Deadline deadline) {
    ConfirmedReadIndex latest = context.state().confirmation();
    return source
        .clusterStatus(deadline)
        .thenApply(status -> {
          if (!status.getLeader().isEmpty()
              && (latest == null || latest.ageMs(System.nanoTime()) > RECENT_MS)) {
            throw RequestException.unavailable(
                context.config().nodeName() + " has not caught up with the leader");
          }
          return status;
        });
  }
}
