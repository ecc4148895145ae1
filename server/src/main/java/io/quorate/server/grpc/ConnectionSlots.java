package io.quorate.server.grpc;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerCall;
import io.grpc.ServerTransportFilter;
import io.quorate.server.admission.Admission;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.FairLimit;
import io.quorate.server.security.ClientLimiter;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Gives each connection a slot in the port's connection limits, and a {@link SendBudget}. */
final class ConnectionSlots extends ServerTransportFilter {
  private static final Attributes.Key<ClientLimiter.Slot> SLOT = Attributes.Key.create("slot");
  private static final Attributes.Key<SendBudget> BUDGET = Attributes.Key.create("budget");

  private final ClientLimiter limiter;
  private final FairLimit unsent;

  ConnectionSlots(Admission admission) {
    this.limiter = ClientLimiter.ofConnections(admission.grpcConnections());
    this.unsent = admission.process().unsentEvents();
  }

  ClientLimiter.Slot newSlot() {
    return limiter.newSlot();
  }

  static SendBudget budgetOf(ServerCall<?, ?> call) {
    return Objects.requireNonNull(call.getAttributes().get(BUDGET));
  }

  static ClientLimiter.Slot of(ServerCall<?, ?> call) {
    return Objects.requireNonNull(call.getAttributes().get(SLOT));
  }

  @Override
  public Attributes transportReady(Attributes connection) {
    String address = String.valueOf(connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    var budget = new SendBudget(new ClientKey(ClientKey.Kind.CONNECTION, address), unsent);
    return connection.toBuilder().set(SLOT, limiter.newSlot()).set(BUDGET, budget).build();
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
