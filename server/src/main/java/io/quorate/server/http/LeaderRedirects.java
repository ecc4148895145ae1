package io.quorate.server.http;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.http.route.AdminRequestExecutor;
import io.quorate.server.rpc.AsyncCalls;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the HTTP address to which a replica, mirror or witness redirects a request that it cannot
 * serve. The address comes from the cluster's status, so no client is sent to a leader that is
 * known to be unreachable. Thread-safe.
 */
final class LeaderRedirects {
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);

  /** How long a result is reused. Obtaining the status queries every member. */
  private static final Duration CACHE_TIME = Duration.ofSeconds(5);

  private final AdminRequestExecutor admin;

  /** The HTTP addresses of leaders, by their gRPC addresses. */
  private final LoadingCache<String, CompletableFuture<Optional<String>>> addresses =
      CacheBuilder.newBuilder().expireAfterWrite(CACHE_TIME).build(CacheLoader.from(this::lookUp));

  LeaderRedirects(AdminRequestExecutor admin) {
    this.admin = admin;
  }

  /**
   * Returns the leader's HTTP address as host:port if the request failed without effect because
   * this node is not the leader. The future never fails.
   */
  CompletableFuture<Optional<String>> targetFor(Throwable failure) {
    if (ExceptionCauses.of(failure) instanceof RequestException rejection) {
      Error error = rejection.error();
      if (error.getCode() == ErrorCode.NOT_LEADER
          && error.getOutcome() == Outcome.NOT_APPLIED
          && !error.getLeader().isEmpty()) {
        return addresses.getUnchecked(error.getLeader());
      }
    }
    return CompletableFuture.completedFuture(Optional.empty());
  }

  private CompletableFuture<Optional<String>> lookUp(String leader) {
    return AsyncCalls.callOn(AsyncCalls.VIRTUAL_THREADS, () -> findInStatus(leader))
        .exceptionally(_ -> Optional.empty());
  }

  private CompletableFuture<Optional<String>> findInStatus(String leader) {
    String ownId = admin.self().get().getNodeId();
    return admin
        .status(Deadline.after(STATUS_TIMEOUT))
        .thenApply(status ->
            status.getNodesList().stream()
                .filter(node -> node.getAddress().equals(leader) && node.getReachable())
                .filter(node -> !node.getNodeId().equals(ownId))
                .map(NodeStatus::getHttp)
                .filter(address -> !address.isEmpty())
                .findFirst());
  }
}
