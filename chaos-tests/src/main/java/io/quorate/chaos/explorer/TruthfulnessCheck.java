package io.quorate.chaos.explorer;

import static io.quorate.chaos.explorer.AvailabilityCheck.REQUEST_TIMEOUT;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.HealthFault;
import io.quorate.server.api.Deadline;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Checks that the health probes and the cluster's status agree with what a client sees:
 *
 * <ul>
 *   <li>{@code /readyz} succeeds only if a linearizable read on that node does, and always then
 *       unless a fault impairs the node. Witnesses are exempt, and an appointed primary that cannot
 *       reach enough replicas needs to serve only weaker reads.
 *   <li>{@code /writable} succeeds only if a write that is sent to that node does.
 *   <li>{@code /livez} fails if, and only if, the node has a blocked thread. It may succeed while
 *       the disk is slow, because the thread could be waiting for the disk.
 *   <li>The status is writable only if some node accepts a write. It is not healthy while a member
 *       serves no reads or has a blocked thread, and names that member if any other one serves.
 * </ul>
 *
 * <p>Create it before the faults. Not thread-safe.
 */
public final class TruthfulnessCheck implements AutoCloseable {
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(5);

  /**
   * A node stays ready for this long without a read. The read can need that time, because a
   * forwarded write that never arrives blocks the connection to the leader until it is replaced.
   */
  private static final Duration READY_READ_TIMEOUT = Duration.ofSeconds(3);

  /** A comparison is not atomic, so a single one can be wrong while the cluster changes. */
  private static final int COMPARISONS = 2;

  private final Cluster cluster;
  private final Set<ClusterNode> witnesses;
  private final QuorateClient client;
  private final HttpClient http;

  /**
   * The responses of one node. A probe's is its HTTP status and body, or the reason why there is
   * none.
   */
  private record Sample(
      ClusterNode node,
      String livez,
      String readyz,
      String writable,
      Optional<StatusRuntimeException> readFailure,
      Optional<StatusRuntimeException> writeFailure) {}

  public TruthfulnessCheck(Cluster cluster, Set<ClusterNode> witnesses) {
    this.cluster = cluster;
    this.witnesses = witnesses;
    this.client = cluster.clientBuilder().timeout(STATUS_TIMEOUT).build();
    this.http = cluster.security().newHttpClient();
    var _ = status();
  }

  /**
   * Blocks until the reports are true. Fails if they are still false after the deadline.
   *
   * @param members the running nodes, except mirrors
   * @param impaired the members that may report a fault although they serve reads
   */
  public void await(Collection<ClusterNode> members, Set<ClusterNode> impaired, Deadline deadline) {
    var agreements = 0;
    var lateDisagreements = 0;
    while (agreements < COMPARISONS) {
      var isLate = deadline.isPast();
      var errors = compare(members, impaired);
      agreements = errors.isEmpty() ? agreements + 1 : 0;
      if (isLate && !errors.isEmpty() && ++lateDisagreements == COMPARISONS) {
        throw new AssertionError("the reports are false:\n  " + String.join("\n  ", errors));
      }
      Await.pause();
    }
  }

  private List<String> compare(Collection<ClusterNode> members, Set<ClusterNode> impaired) {
    var pendingStatus = async(this::status);
    var pending = members.stream().map(node -> async(() -> sample(node))).toList();
    var samples = pending.stream().map(CompletableFuture::join).toList();
    var status = pendingStatus.join();
    var errors = new ArrayList<String>();
    var anyWrite = samples.stream().anyMatch(it -> it.writeFailure.isEmpty());
    var anyRead = samples.stream().anyMatch(it -> it.readFailure.isEmpty());
    if (!anyWrite && status.filter(ClusterStatus::writable).isPresent()) {
      errors.add("the status is writable, but no node accepts a write");
    }
    for (var sample : samples) {
      var node = sample.node;
      var isWitness = witnesses.contains(node);
      compareLiveness(sample, errors);
      if (!isWitness) compareReadiness(sample, impaired.contains(node), errors);
      sample
          .writeFailure
          .filter(failure -> isOk(sample.writable) && !(anyWrite && isRedirect(failure)))
          .ifPresent(failure -> errors.add(node + " is writable, but a write failed: " + failure));
      var isBroken =
          node.faults().hasBlockedThread() || (!isWitness && sample.readFailure.isPresent());
      if (isBroken && status.map(it -> isMember(it, node)).orElse(true)) {
        if (status.filter(it -> it.health().healthy()).isPresent()) {
          errors.add("the status is healthy, but " + node + " does not work");
        } else if (anyRead && status.filter(it -> reportsFault(it, node)).isEmpty()) {
          errors.add("the status does not name " + node + ", which does not work: " + status);
        }
      }
    }
    return errors;
  }

  private static void compareLiveness(Sample sample, List<String> errors) {
    var faults = sample.node.faults();
    if (sample.livez.startsWith("503") && !faults.hadBlockedThread()) {
      // A single failure could cause a restart.
      throw new AssertionError(sample.node + " failed /livez without cause: " + sample.livez);
    }
    var isExcused = isOk(sample.livez) && faults.hasSlowDisk();
    if (isOk(sample.livez) == faults.hasBlockedThread() && !isExcused) {
      errors.add(
          "%s has %s blocked thread, but /livez returned %s"
              .formatted(sample.node, faults.hasBlockedThread() ? "a" : "no", sample.livez));
    }
  }

  private static void compareReadiness(Sample sample, boolean impaired, List<String> errors) {
    if (sample.readFailure.isPresent()) {
      if (isOk(sample.readyz) && !isPrimaryWithoutQuorum(sample)) {
        errors.add(sample.node + " is ready, but a read failed: " + sample.readFailure.get());
      }
    } else if (!isOk(sample.readyz) && !impaired) {
      errors.add(sample.node + " serves reads, but /readyz returned " + sample.readyz);
    }
  }

  private static boolean isPrimaryWithoutQuorum(Sample sample) {
    var direct = sample.node.direct();
    try {
      var status = direct.status(REQUEST_TIMEOUT);
      var _ = direct.get("truthfulness/weak", Consistency.EVENTUAL, REQUEST_TIMEOUT);
      var faults = status.getFaultsList().stream().map(HealthFault::getKind).toList();
      // Replicas acknowledge entries on the Raft port, but confirm reads on the gRPC port.
      return status.getRaftConfiguration().getVoterIdsList().equals(List.of(status.getNodeId()))
          && (sample.writeFailure.isPresent() || faults.contains("peer_link"))
          && (faults.contains("write_quorum") || faults.contains("read"));
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  /** Returns false for a node that has not been admitted yet, or has been removed. */
  private static boolean isMember(ClusterStatus status, ClusterNode node) {
    var id = node.id().orElse("");
    return status.nodes().stream().anyMatch(member -> member.id().equals(id));
  }

  /** Returns whether a status shows a problem with a member, and not only its name in a list. */
  public static boolean reportsFault(ClusterStatus status, ClusterNode member) {
    var name = member.name();
    return status.nodes().stream()
            .filter(node -> node.name().equals(name))
            .anyMatch(node -> node.state() != NodeStatus.State.RUNNING || node.reason().isPresent())
        || Stream.concat(status.health().reason().stream(), status.health().warnings().stream())
            .anyMatch(text -> text.contains(name));
  }

  /** A replica does not forward writes by default, and names the primary instead. */
  private static boolean isRedirect(StatusRuntimeException failure) {
    var error = GrpcErrorMapper.fromStatus(failure).error();
    return error.getCode() == ErrorCode.NOT_LEADER && !error.getLeader().isEmpty();
  }

  private static boolean isOk(String response) {
    return response.startsWith("200");
  }

  /** Returns the cluster's status, or empty if the request fails. */
  public Optional<ClusterStatus> status() {
    try {
      return Optional.of(client.admin().status());
    } catch (QuorateException e) {
      return Optional.empty();
    }
  }

  private Sample sample(ClusterNode node) {
    var direct = node.direct();
    // The channel could still be waiting to reconnect to a node that has restarted.
    direct.channel().resetConnectBackoff();
    var livez = async(() -> probe(node, "/livez"));
    var readyz = async(() -> probe(node, "/readyz"));
    var writable = probe(node, "/writable");
    var key = "truthfulness/" + node;
    var write = failureOf(() -> direct.put(key, AvailabilityCheck.largeValue(), REQUEST_TIMEOUT));
    var readTimeout = isOk(readyz.join()) ? READY_READ_TIMEOUT : REQUEST_TIMEOUT;
    var read = failureOf(() -> direct.get(key, Consistency.LINEARIZABLE, readTimeout));
    return new Sample(node, livez.join(), readyz.join(), writable, read.join(), write.join());
  }

  /** Returns a probe's HTTP status and body, or the reason why there is no response. */
  public String probe(ClusterNode node, String path) {
    var request = HttpRequest.newBuilder(cluster.security().uri(node, path));
    try {
      var response =
          http.send(request.timeout(REQUEST_TIMEOUT).build(), HttpResponse.BodyHandlers.ofString());
      return response.statusCode() + " " + response.body().strip();
    } catch (IOException e) {
      return e.toString();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while probing " + node, e);
    }
  }

  private static CompletableFuture<Optional<StatusRuntimeException>> failureOf(Supplier<?> call) {
    return async(() -> {
      try {
        var _ = call.get();
        return Optional.empty();
      } catch (StatusRuntimeException e) {
        return Optional.of(e);
      }
    });
  }

  private static <T> CompletableFuture<T> async(Supplier<T> work) {
    return CompletableFuture.supplyAsync(work, Thread::startVirtualThread);
  }

  @Override
  public void close() {
    client.close();
    http.shutdownNow();
  }
}
