package io.quorate.server.node;

import io.quorate.server.node.group.Group;
import io.quorate.server.transport.http.NodeHealth;
import java.util.Optional;

/** What the probes of the HTTP port ask. */
final class NodeHealthProbes implements NodeHealth {
  private final Node node;

  NodeHealthProbes(Node node) {
    this.node = node;
  }

  /** What is wrong with its data, or its disk, does not get better by a restart. */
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
