package io.quorate.server.shipping;

import io.quorate.proto.internal.v1.TailReadIndexReply;
import io.quorate.proto.internal.v1.UpstreamInfo;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Consistency;
import io.quorate.server.api.Deadline;
import io.quorate.server.raft.RetainedLog;
import io.quorate.server.storage.state.LocalState;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A node that mirrors can follow, which is a member or another mirror. Implementations are
 * thread-safe, and their methods do not block.
 */
public interface Upstream {
  LocalState state();

  /** Returns the log, which must contain an entry before the entry is applied to the state. */
  RetainedLog log();

  /** Describes this node, which is the last element of the path. Polled several times a second. */
  UpstreamInfo info();

  /** Returns why this node cannot serve mirrors at the moment, or empty if it can. */
  Optional<String> refusal();

  /**
   * Obtains a read index that originates from the leader. This node need not have applied it yet.
   *
   * @param level {@code LINEARIZABLE}, {@code LEASE}, {@code BOUNDED}, or {@code EVENTUAL} for the
   *     latest read index that is cheap to obtain
   * @return the term, the index and the age of the confirmation; the ID is left unset
   */
  CompletableFuture<TailReadIndexReply> readIndex(Consistency level, Deadline deadline);

  /** Returns the status of the cluster, as a member reports it. */
  CompletableFuture<ClusterStatus> clusterStatus(Deadline deadline);
}
