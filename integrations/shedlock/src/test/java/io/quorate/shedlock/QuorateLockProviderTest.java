package io.quorate.shedlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.client.QuorateClient;
import io.quorate.testkit.QuorateCluster;
import java.time.Duration;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import net.javacrumbs.shedlock.test.support.AbstractExtensibleLockProviderIntegrationTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs ShedLock's provider tests, and the cases that they miss. */
@Tag("integration")
@QuorateCluster(nodes = 1, settings = "preset=ci")
class QuorateLockProviderTest extends AbstractExtensibleLockProviderIntegrationTest {
  private final QuorateClient client;
  private final QuorateLockProvider provider;

  QuorateLockProviderTest(QuorateClient client) {
    this.client = client;
    this.provider = new QuorateLockProvider(client);
  }

  @Override
  protected ExtensibleLockProvider getLockProvider() {
    return provider;
  }

  @Override
  protected void assertUnlocked(String name) {
    // The cluster deletes a key shortly after its time to live has elapsed.
    await().atMost(Duration.ofSeconds(3)).until(() -> !client.kv().get("shedlock/" + name).found());
  }

  @Override
  protected void assertLocked(String name) {
    assertThat(client.kv().get("shedlock/" + name).found()).isTrue();
  }

  @Test
  void anExpiredHolderDoesNotReleaseItsSuccessorsLock() {
    SimpleLock first =
        provider.lock(lockConfig(LOCK_NAME1, Duration.ofMillis(50), Duration.ZERO)).orElseThrow();
    await().until(() -> provider.lock(lockConfig(LOCK_NAME1)), Optional::isPresent);

    first.unlock();
    assertThat(provider.lock(lockConfig(LOCK_NAME1))).isEmpty();
  }

  @Test
  void aHolderDoesNotExtendItsSuccessorsLock() {
    SimpleLock first = provider.lock(lockConfig(LOCK_NAME1)).orElseThrow();
    client.kv().delete("shedlock/" + LOCK_NAME1);
    assertThat(provider.lock(lockConfig(LOCK_NAME1))).isPresent();

    assertThat(first.extend(Duration.ofMinutes(1), Duration.ZERO)).isEmpty();
  }

  @Test
  void anUnreachableClusterIsAnErrorRatherThanAHeldLock() {
    try (var unreachable = QuorateClient.connect("127.0.0.1:1/?timeout=100ms")) {
      assertThatThrownBy(() -> new QuorateLockProvider(unreachable).lock(lockConfig("report")))
          .isInstanceOf(LockException.class)
          .hasMessageContaining("cannot acquire lock \"shedlock/report\"");
    }
  }
}
