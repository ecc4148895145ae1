package io.quorate.e2e.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.net.HostAndPort;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import org.junit.jupiter.api.function.Executable;

/** Starts clusters that serve etcd's API, and calls their nodes without a client library. */
final class EtcdCluster {
  private EtcdCluster() {}

  static ClusterBuilder named(String name) {
    return Cluster.named(name).inProcess().set("etcd.enabled", "true");
  }

  /** Uses long election timeouts, because a spurious election can fail a write of etcd's API. */
  static ClusterBuilder withStableLeader(String name) {
    return named(name)
        .set("raft.election_timeout_min", "3s")
        .set("raft.election_timeout_max", "4s");
  }

  /** Opens a plaintext channel for the generated stubs, which closes with the cluster. */
  static ManagedChannel channel(Cluster cluster, ClusterNode node) {
    var channel =
        Grpc.newChannelBuilder(node.etcd(), InsecureChannelCredentials.create())
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
    cluster.onClose(channel::shutdownNow);
    return channel;
  }

  /** Returns whether a node's etcd port accepts connections. */
  static boolean isOpen(ClusterNode node) {
    var address = HostAndPort.fromString(node.etcd());
    try (var _ = new Socket(address.getHost(), address.getPort())) {
      return true;
    } catch (IOException refused) {
      return false;
    }
  }

  static Channel withMetadata(Channel channel, String name, String value) {
    var metadata = new Metadata();
    metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(metadata));
  }

  /**
   * Builds a request to the gateway as {@code curl -d} does. Single quotes become double quotes.
   */
  static HttpRequest.Builder post(Cluster cluster, ClusterNode node, String path, String json) {
    return HttpRequest.newBuilder(URI.create(cluster.security().etcdUrl(node) + path))
        .timeout(Cluster.TIMEOUT)
        .header("Content-Type", "application/x-www-form-urlencoded")
        .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
  }

  static void assertFails(Status.Code code, String text, Executable call) {
    Status status = Status.fromThrowable(assertThrows(Exception.class, call));
    assertEquals(code, status.getCode(), status::toString);
    assertTrue(String.valueOf(status.getDescription()).contains(text), status::toString);
  }
}
