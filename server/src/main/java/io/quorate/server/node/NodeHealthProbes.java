package io.quorate.server.node;

import io.quorate.server.node.group.Group;
import io.quorate.server.transport.http.NodeHealth;
import java.util.Optional;

/**
 * Supplies the results of the HTTP liveness, readiness and writability probes for a {@link Node}.
 */
final class NodeHealthProbes implements NodeHealth {
  private final Node node;

  NodeHealthProbes(Node node) {
    this.node = node;
  }

  /**
   * Returns why the process should be restarted. Damaged data and disk problems do not fail the
   * liveness probe, because a restart would not fix them.
   */
  @Override
  public Optional<String> notLiveReason() {
    return node.fatalError().or(() -> node.member().flatMap(Group::notLiveReason));
  }

  @Override
  public Optional<String> notReadyReason() {
    return node.notReadyReason();
  }

  @Override
  public Optional<String> notWritableReason() {
    return node.member()
        .map(Group::notWritableReason)
        .orElseGet(() -> Optional.of(node.waitingFor()));
  }
}
