package io.quorate.server.admission;

import io.quorate.server.api.Caller;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.ClientLimits;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.ClientLimiter;
import io.quorate.server.security.Rule;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Admits the calls of all clients to one node, on both ports. Thread-safe; never blocks. */
public final class Admission {
  private static final int CALL_BYTES = 3 << 10;

  /** An administrative call may occupy a thread. */
  private static final int ADMIN_CALL_BYTES = 64 << 10;

  /** The heap of a connection: about 7 KiB as measured without TLS, plus an allowance for TLS. */
  private static final int GRPC_CONNECTION_BYTES = 12 << 10;

  private final Authorizer authorizer;
  private final ProcessResources process;
  private final ClientLimits grpcConnections;
  private final ClientLimiter dataCalls;
  private final ClientLimiter adminCalls;
  private final ClientLimiter publicCalls;
  private final ClientLimiter lockCalls;
  private final ClientLimiter watchCalls;
  private final ClientLimiter healthWatches;

  public Admission(Authorizer authorizer, ProcessResources process, ClientLimits connections) {
    this.authorizer = authorizer;
    this.process = process;
    this.grpcConnections =
        connections.withinHeap(GRPC_CONNECTION_BYTES).atMost(process.files().limit() / 2);
    long bytes = process.heapBytes() / 8;
    this.dataCalls = ClientLimiter.ofCalls("open calls", bytes / CALL_BYTES);
    this.adminCalls = ClientLimiter.ofCalls("administrative calls", bytes / ADMIN_CALL_BYTES);
    this.publicCalls = ClientLimiter.ofCalls("unauthenticated calls", bytes / CALL_BYTES);
    this.lockCalls = ClientLimiter.ofCalls("lock requests", bytes / CALL_BYTES);
    this.watchCalls = ClientLimiter.ofCalls("watch streams", bytes / CALL_BYTES);
    this.healthWatches = ClientLimiter.ofHealthWatches(grpcConnections.total());
  }

  /** Returns an instance without access control, for servers that have no real clients. */
  public static Admission unrestricted() {
    return new Admission(
        Authorizer.DISABLED, ProcessResources.unshared(), NetworkSettings.DEFAULT_CONNECTIONS);
  }

  /**
   * Authorizes a call, and counts it toward the limits of its connection, its client and its user.
   * The transport must not read a request before that, and must close the ticket in the end.
   *
   * @param connection counts the call's connection toward the limit of a host, or throws. Only
   *     calls for data do that, so the limit never locks out nodes, probes or administrators
   * @throws RequestException if the call is denied, or a limit has been reached
   */
  public Ticket admit(CallType type, Caller unverified, Consumer<ClientKey> connection) {
    Caller caller = authorizer.authorize(unverified, type.rule(), type.action());
    var ticket = new Ticket(authorizer, process, type, caller);
    try {
      if (type.rule() == Rule.AUTHENTICATED && !caller.isNode()) {
        connection.accept(caller.host());
      }
      ticket.count(limiterOf(type));
      return ticket;
    } catch (RequestException e) {
      ticket.close();
      ticket.countIfLimited(e);
      throw e;
    }
  }

  private @Nullable ClientLimiter limiterOf(CallType type) {
    return switch (type.kind()) {
      case PROBE -> null;
      case WAITING -> lockCalls;
      case WATCH -> type.rule() == Rule.PUBLIC ? healthWatches : watchCalls;
      case UNARY, STREAM ->
          switch (type.rule()) {
            case PUBLIC -> publicCalls;
            case AUTHENTICATED -> dataCalls;
            default -> adminCalls;
          };
    };
  }

  /**
   * Authenticates the sender of a request to a public method, and applies that user's rate limit.
   * Returns the caller with its verified identity.
   */
  public Caller authenticate(Caller unverified, String action) {
    Caller caller = authorizer.authorize(unverified, Rule.AUTHENTICATED, action);
    authorizer.countRequest(caller);
    return caller;
  }

  /** Returns the configured limits, within an eighth of the heap and half of the descriptors. */
  public ClientLimits grpcConnections() {
    return grpcConnections;
  }

  public Authorizer authorizer() {
    return authorizer;
  }

  public ProcessResources process() {
    return process;
  }
}
