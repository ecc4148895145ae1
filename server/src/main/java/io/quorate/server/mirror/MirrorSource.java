package io.quorate.server.mirror;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.Topology;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.request.read.ConfirmedReadIndex;
import io.quorate.server.shipping.Upstream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps a {@link MirrorState} current, and knows how current it is. Implementations are
 * thread-safe, and only {@link #start} and {@link #close} may block.
 */
interface MirrorSource extends AutoCloseable {
  /** Completes the local recovery of the opened state, and starts to update it. */
  void start() throws IOException;

  /** Sets the fields that only the source knows, such as the state, the reason and the upstream. */
  void describe(MirrorStatus.Builder status);

  /**
   * Returns whether the source can obtain read indexes. If it cannot, reads default to {@code
   * EVENTUAL}, and readiness does not depend on staleness.
   */
  boolean confirmsReads();

  /**
   * Obtains a read index that originates from the leader, or fails with the reason why there is
   * none.
   *
   * @param level {@code LINEARIZABLE}, {@code LEASE} or {@code BOUNDED}
   */
  CompletableFuture<ConfirmedReadIndex> readIndex(Consistency level, Deadline deadline);

  /** Returns the last known members, leader and other mirrors, or an empty topology. */
  Topology topology();

  /** Returns the status of the cluster as a member reports it, or fails if none is reachable. */
  CompletableFuture<ClusterStatus> clusterStatus(Deadline deadline);

  /**
   * Requests the status of the cluster from every known upstream, even if this node is not
   * following any of them at the moment.
   */
  List<CompletableFuture<ClusterStatus>> probeUpstreams(Duration timeout);

  /** Returns the error with which this node rejects writes and changes to the cluster. */
  RequestException readOnlyError();

  /**
   * Returns the view of this node that downstream mirrors follow.
   *
   * @throws RequestException if no mirror can follow this kind of node
   */
  Upstream asUpstream();

  /** Stops updating the state, and waits for an update in progress. Idempotent. */
  @Override
  void close();
}
