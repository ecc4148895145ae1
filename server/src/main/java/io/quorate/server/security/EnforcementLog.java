package io.quorate.server.security;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.auth.AuthTable;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.server.api.AuthPolicySource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Logs whether this node enforces access control, at startup and on each change. Thread-safe. */
public final class EnforcementLog {
  private static final Logger LOG = LoggerFactory.getLogger(EnforcementLog.class);

  private final AuthPolicySource policies;
  private final boolean required;

  @GuardedBy("this")
  private String logged = "";

  private EnforcementLog(AuthPolicySource policies, boolean required) {
    this.policies = policies;
    this.required = required;
  }

  /**
   * Logs the current state, and each later change.
   *
   * @param required the node's {@code auth.required} setting
   */
  public static void start(AuthPolicySource policies, boolean required) {
    var log = new EnforcementLog(policies, required);
    policies.onChange(log::update);
    log.update();
  }

  private synchronized void update() {
    AuthPolicy policy = policies.current().orElse(null);
    Level level = Level.INFO;
    String state;
    if (policy == null) {
      state = "rejects all clients until this node has received the cluster's users and roles";
    } else if (policy.getEnabled()) {
      state = "is enforced";
    } else if (required) {
      state = "is enforced only because auth.required is true, until the leader enables it";
    } else if (policy.equals(AuthTable.INITIAL_POLICY)) {
      state = "is not enforced, so all requests are allowed";
    } else {
      level = Level.WARN;
      state =
          "is not enforced, although users, roles or tokens have been created; all requests are"
              + " allowed until you run `quorate auth enable`";
    }
    if (!state.equals(logged)) {
      logged = state;
      LOG.atLevel(level).log("Access control {}", state);
    }
  }
}
