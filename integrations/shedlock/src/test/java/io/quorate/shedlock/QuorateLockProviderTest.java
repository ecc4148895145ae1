package io.quorate.shedlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.client.CancelledException;
import io.quorate.client.ErrorCode;
import io.quorate.client.ErrorDetails;
import io.quorate.client.Kv;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateClient;
import io.quorate.testkit.QuorateCluster;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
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
  void anInterruptedTaskReleasesItsLock() {
    Runnable task = () -> Thread.currentThread().interrupt();
    new DefaultLockingTaskExecutor(provider)
        .executeWithLock(task, lockConfig(LOCK_NAME1, Duration.ofHours(1), Duration.ZERO));
    assertThat(Thread.interrupted()).isTrue();
    assertUnlocked(LOCK_NAME1);
  }

  @Test
  void anInterruptDuringARequestLeavesNoLockBehind() {
    var configuration = lockConfig(LOCK_NAME1, Duration.ofHours(1), Duration.ZERO);
    assertThatThrownBy(() -> interruptedDuring(1).lock(configuration))
        .isInstanceOf(LockException.class);
    assertThat(Thread.interrupted()).isTrue();
    assertUnlocked(LOCK_NAME1);
    // Acquiring takes one request, and releasing takes two.
    for (int request = 2; request <= 3; request++) {
      interruptedDuring(request).lock(configuration).orElseThrow().unlock();
      assertThat(Thread.interrupted()).isTrue();
      assertUnlocked(LOCK_NAME1);
    }
  }

  /** Returns a provider whose thread is interrupted before it gets the result of a request. */
  private QuorateLockProvider interruptedDuring(int request) {
    var requests = new AtomicInteger();
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (method.getName().equals("withConsistency")) {
            return proxy;
          }
          Object result = method.invoke(client.kv(), arguments);
          if (requests.incrementAndGet() == request) {
            Thread.currentThread().interrupt();
            throw new CancelledException(
                ErrorDetails.of(ErrorCode.CANCELLED, Outcome.UNKNOWN, "interrupted"));
          }
          return result;
        };
    var kv = Proxy.newProxyInstance(Kv.class.getClassLoader(), new Class<?>[] {Kv.class}, handler);
    return new QuorateLockProvider((Kv) kv, "shedlock/");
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
