package io.quorate.chaos.invariant;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.StatusRuntimeException;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.LocalStatusRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.status.NodeRole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Gives {@link RaftInvariants} read-only access to a node, which may be in any state.
 *
 * @param status supplies the node's own status, or empty if the node does not respond
 */
public record NodeProbe(String name, Path dataDirectory, Supplier<Optional<NodeStatus>> status) {
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);
  private static final ObjectMapper JSON =
      JsonMapper.builder().propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE).build();

  /**
   * A node's epoch, status and log.
   *
   * @param status the status from before the log was read, or empty unless the node was a running
   *     Raft member of the epoch
   * @param snapshotIndex the index of the last snapshot that the node installed, or -1
   */
  record Observation(
      String node,
      GroupSpec epoch,
      Optional<NodeStatus> status,
      List<StoredEntry> log,
      long snapshotIndex) {}

  /** Returns a probe that requests the status from a gRPC address. */
  public static NodeProbe of(
      String name, Path dataDirectory, String address, ChannelCredentials credentials) {
    return new NodeProbe(name, dataDirectory, () -> requestStatus(address, credentials));
  }

  private static Optional<NodeStatus> requestStatus(
      String address, ChannelCredentials credentials) {
    // A reused channel could still be waiting to reconnect to a node that has restarted.
    var channel = Grpc.newChannelBuilder(address, credentials).build();
    try {
      return Optional.of(
          ClusterGrpc.newBlockingStub(channel)
              .withDeadlineAfter(STATUS_TIMEOUT)
              .localStatus(LocalStatusRequest.getDefaultInstance()));
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    } finally {
      channel.shutdownNow();
    }
  }

  /** Returns empty if the directory is unreadable, or does not belong to a member of a cluster. */
  Optional<Observation> observe() {
    var file = dataDirectory.resolve("node.json");
    try {
      var identity = JSON.readTree(Files.readAllBytes(file));
      if (!identity.hasNonNull("group")) return Optional.empty();
      var epoch = JSON.convertValue(identity.get("group"), GroupSpec.class);
      var reported =
          status
              .get()
              .filter(it -> it.getNodeId().equals(identity.path("node_id").asText()))
              .filter(it -> NodeRole.of(it) != NodeRole.NONE && epoch.hasTerm(it.getTerm()));
      var group = new GroupDirectory(dataDirectory.resolve("groups").resolve(epoch.groupId()));
      var log = StoredEntry.readAll(group.log());
      // A node records a new epoch before it discards committed entries of the old one.
      var isSameEpoch = identity.equals(JSON.readTree(Files.readAllBytes(file)));
      return Optional.of(
          new Observation(
              name, epoch, reported.filter(_ -> isSameEpoch), log, group.installedIndex()));
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
