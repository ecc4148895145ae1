package io.quorate.server.security;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.quorate.auth.AuthTable;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.AuthUser;
import io.quorate.server.storage.state.AuthPolicyStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class EnforcementLogTest {
  @Test
  void logsAtStartupAndWhenEnforcementChanges(@TempDir Path directory) throws IOException {
    var store = new AuthPolicyStore(() -> Optional.of(directory.resolve("policy")), false);
    AuthPolicy.Builder policy = AuthTable.INITIAL_POLICY.toBuilder();
    var logger = (Logger) LoggerFactory.getLogger(EnforcementLog.class);
    logger.setLevel(Level.INFO);
    try (var log = new SecurityLog()) {
      EnforcementLog.start(store, false);
      assertEquals(1, log.containing("is not enforced, so").size());

      store.onApplied(new TermIndex(1, 1), policy.setEnabled(true).build());
      policy.addUsers(AuthUser.newBuilder().setName("alice"));
      store.onApplied(new TermIndex(1, 2), policy.build());
      assertEquals(1, log.containing("is enforced").size());

      store.onApplied(new TermIndex(1, 3), policy.setEnabled(false).build());
      assertEquals(1, log.containing("is not enforced, although").size());

      EnforcementLog.start(store, true);
      assertEquals(1, log.containing("only because auth.required").size());
    } finally {
      logger.setLevel(null);
    }
  }
}
