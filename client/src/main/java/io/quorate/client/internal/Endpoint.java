package io.quorate.client.internal;

import io.quorate.client.Topology;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The client's view of one node: its address, connection and health. Confined to the event loop.
 */
final class Endpoint {
  /** Bounds the wait for a first connection, because a DNS lookup has no timeout of its own. */
  private static final long MAX_FIRST_CONNECT_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final String address;
  private final long createdNanos = System.nanoTime();

  /** The round-trip time of reads and writes, used to decide when a response is overdue. */
  final RoundTripEstimator roundTrip = new RoundTripEstimator();

  /** The round-trip time of reads only, used to find the nearest node. */
  final RoundTripEstimator readRoundTrip = new RoundTripEstimator();

  /** The node's name from the topology, or its address until the name is known. */
  String name;

  boolean serving = true;
  String region = "";
  int readWeight = 1;

  /**
   * The ID of the node's data directory, as reported by the node or by the topology. Empty if
   * unknown.
   */
  String id = "";

  /**
   * Whether this address belongs to a known cluster member. False if it is only a seed address from
   * the client's configuration.
   */
  boolean member;

  /**
   * Whether the client reaches a member through this configured seed address, because it has no
   * connection to the address that the member advertises.
   */
  boolean substitute;

  /** Whether the node is a mirror, which serves reads but is never a member or the leader. */
  boolean mirror;

  /** The current connection, or null while waiting for the next connection attempt. */
  @Nullable Connection connection;

  /**
   * The connection attempts that have exceeded the connect timeout. They stay open while newer
   * attempts are made, because they may be about to complete. Empty while the node is connected.
   */
  final List<Connection> slowAttempts = new ArrayList<>();

  /** Whether a DNS lookup is in progress, after which a connection will be opened. */
  boolean resolving;

  /**
   * The number of consecutive times that the connection failed, or was closed because the node was
   * unresponsive.
   */
  int failures;

  /** The number of consecutive connection attempts that timed out. */
  int timeouts;

  /** The number of connections closed for an unanswered ping since the node last responded. */
  int unansweredPings;

  /**
   * The {@link System#nanoTime} at which the pending connection attempt started, or 0 if none is
   * pending.
   */
  long connectStartNanos;

  /** The reason why the last connection failed or was closed. */
  String downReason = "";

  /**
   * The error with which the node rejected or closed the last connection, or null if the node did
   * not send one.
   */
  @Nullable Error rejection;

  /** The number of consecutive connections that ended because TLS or authentication failed. */
  int refusals;

  /** The {@link System#nanoTime} at which the last of those connections was opened. */
  long refusedNanos;

  /** The last refusal that was logged, so that it is not repeated for every attempt. */
  String loggedRefusal = "";

  /**
   * Whether a response from the node is overdue. The client pings such a node and routes requests
   * elsewhere until the node responds.
   */
  boolean suspect;

  Endpoint(String address) {
    this.address = address;
    name = address;
  }

  /** Returns whether the node at this address belongs to a different cluster. */
  boolean isWrongCluster() {
    return rejection != null && rejection.getCode() == ErrorCode.WRONG_CLUSTER;
  }

  /** Returns whether the last connection ended because TLS or authentication failed. */
  boolean isRefused() {
    return rejection != null
        && (rejection.getCode() == ErrorCode.UNAUTHENTICATED
            || rejection.getCode() == ErrorCode.PERMISSION_DENIED);
  }

  /** Records the error, if any, that ended a connection that was opened at {@code openedNanos}. */
  void onClosed(@Nullable Error error, long openedNanos) {
    rejection = error;
    refusals = isRefused() ? refusals + 1 : 0;
    refusedNanos = openedNanos;
  }

  /** Makes an attempt that has just completed the current connection, and closes the others. */
  void select(Connection established) {
    if (connection != null) {
      slowAttempts.add(connection);
    }
    slowAttempts.remove(established);
    connection = established;
    closeSlowAttempts();
  }

  void closeSlowAttempts() {
    List.copyOf(slowAttempts).forEach(attempt -> attempt.close("the connection is not needed"));
  }

  String address() {
    return address;
  }

  String idOrAddress() {
    return id.isEmpty() ? address : id;
  }

  void updateFrom(Topology.Node member) {
    id = member.id();
    name = member.name();
    serving = member.serving();
    region = member.region().orElse("");
    readWeight = member.readWeight();
  }

  boolean isUp() {
    return connection != null && connection.isUp();
  }

  /** Returns whether the first attempt to connect has neither succeeded nor failed yet. */
  boolean isFirstConnectPending() {
    return !isUp()
        && downReason.isEmpty()
        && System.nanoTime() - createdNanos < MAX_FIRST_CONNECT_NANOS;
  }

  boolean isHealthy() {
    return isUp() && !suspect;
  }

  /** Returns the node as it appears in error messages, for example {@code n1 127.0.0.1:7400}. */
  @Override
  public String toString() {
    return name.equals(address) ? address : name + " " + address;
  }
}
