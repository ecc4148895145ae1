package io.quorate.server.api;

import io.quorate.proto.v1.AuthPolicy;
import java.util.Optional;

/** Supplies the users, roles and tokens that this node enforces. Thread-safe; never blocks. */
public interface AuthPolicySource {
  /**
   * Returns the latest policy that this node has applied, even while its group is closed. The same
   * instance is returned until the policy changes. Returns empty if the node cannot know yet
   * whether its cluster has access control enabled.
   */
  Optional<AuthPolicy> current();

  /** Registers a listener that runs after each change. The listener must not block. */
  void onChange(Runnable listener);
}
