package io.quorate.server.grpc;

import io.grpc.Attributes;
import io.grpc.ServerCall;
import io.grpc.ServerTransportFilter;
import io.quorate.server.security.ClientLimiter;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Gives each connection a slot in the port's connection limits. Only a request for data acquires
 * it, so the limits never lock out other nodes, health probes or administrative calls.
 */
final class ConnectionSlots extends ServerTransportFilter {
  private static final Attributes.Key<ClientLimiter.Slot> SLOT = Attributes.Key.create("slot");

  private final ClientLimiter limiter;

  ConnectionSlots(ClientLimiter limiter) {
    this.limiter = limiter;
  }

  static ClientLimiter.Slot of(ServerCall<?, ?> call) {
    return Objects.requireNonNull(call.getAttributes().get(SLOT));
  }

  @Override
  public Attributes transportReady(Attributes connection) {
    return connection.toBuilder().set(SLOT, limiter.newSlot()).build();
  }

  /** Receives null for a connection that has not completed its handshake. */
  @Override
  public void transportTerminated(@Nullable Attributes connection) {
    ClientLimiter.Slot slot = connection == null ? null : connection.get(SLOT);
    if (slot != null) {
      slot.close();
    }
  }
}
