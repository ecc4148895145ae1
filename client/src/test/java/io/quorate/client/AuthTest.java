package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.FakeCluster.Reaction;
import io.quorate.client.internal.AdminResults;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.tls.BearerToken;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class AuthTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final FakeCluster cluster = new FakeCluster(1);
  private final QuorateClient client = cluster.client().timeout(TIMEOUT).build();
  private final Auth auth = client.admin().auth();

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  private static Error.Builder error(ErrorCode code) {
    return Error.newBuilder().setCode(code).setMessage("scripted");
  }

  @Test
  void rolesAndUsersSurviveTheRoundTrip() {
    var grants =
        List.of(
            Grant.keys(Permission.WRITE, ""),
            Grant.collection(Permission.ADMIN, "logs-*"),
            Grant.cluster(Permission.READ));
    auth.createRole("ops", grants);
    auth.createUser("ada", List.of("ops"));
    var policy = auth.policy();
    assertEquals(List.of(new AdminResults.AuthRole("ops", grants)), policy.roles());
    assertEquals(
        List.of(new AdminResults.AuthUser("ada", List.of("ops"), UserLimits.DEFAULT)),
        policy.users());
  }

  @Test
  void onlyTheHashOfATokenIsSent() {
    var issued = auth.createToken("ada", Duration.ofHours(1), "laptop");
    var sent = cluster.auth.changes.get(0).getCreateToken();
    assertArrayEquals(
        BearerToken.parse(issued.secret()).orElseThrow().hash(), sent.getHash().toByteArray());
    assertEquals(issued.expires(), auth.policy().tokens().get(0).expires());
    var mistake =
        assertThrows(IllegalArgumentException.class, () -> auth.revokeToken(issued.secret()));
    assertFalse(("" + sent + issued + mistake).contains(issued.secret()));
  }

  @Test
  void changeIsRetriedOnlyIfItHadNoEffect() {
    cluster.auth.errors.add(error(ErrorCode.OVERLOADED).setRetryAfterMs(100).build());
    cluster.auth.errors.add(error(ErrorCode.LEADERSHIP_LOST).build());
    client.awaitReady(TIMEOUT);
    var start = System.nanoTime();
    var failed = assertThrows(OutcomeUnknownException.class, () -> auth.createToken("ada", ""));
    assertTrue(System.nanoTime() - start >= Duration.ofMillis(100).toNanos());
    assertEquals(Outcome.UNKNOWN, failed.outcome());
    assertEquals(2, cluster.auth.changes.size());
    var id = cluster.auth.changes.get(1).getCreateToken().getId();
    assertTrue(failed.details().message().contains(id), failed.getMessage());
  }

  @Test
  void deniedWriteIsFinal() {
    client.kv().put("a", "1");
    cluster.script((node, request) -> Reaction.error(ErrorCode.PERMISSION_DENIED));
    var failed = assertThrows(PermissionDeniedException.class, () -> client.kv().put("a", "2"));
    assertEquals(Outcome.NOT_APPLIED, failed.outcome());
    assertFalse(failed.retryable());
    assertEquals(2, cluster.received().count());
  }

  @Test
  void deniedRetryOfAnAppliedWriteIsUnknown() {
    client.kv().put("a", "1");
    var attempts = new AtomicInteger();
    cluster.script((node, request) ->
        attempts.getAndIncrement() == 0
            ? Reaction.APPLY_AND_CLOSE
            : Reaction.error(ErrorCode.PERMISSION_DENIED));
    var failed = assertThrows(PermissionDeniedException.class, () -> client.kv().put("a", "2"));
    assertEquals(Outcome.UNKNOWN, failed.outcome());
  }

  @Test
  void revocationAfterAnAppliedWriteIsUnknown() {
    client.kv().put("a", "1");
    cluster.script((node, request) -> {
      node.reject(error(ErrorCode.UNAUTHENTICATED).build());
      return Reaction.APPLY_SILENTLY;
    });
    var failed = assertThrows(UnauthenticatedException.class, () -> client.kv().put("a", "2"));
    assertEquals(Outcome.UNKNOWN, failed.outcome());
    assertFalse(failed.details().message().contains("timed out"), failed.getMessage());
  }

  @Test
  void streamIsNotReopenedBeforeItsRetryAfter() {
    cluster.node(1).reject(error(ErrorCode.OVERLOADED).setRetryAfterMs(60_000).build());
    assertThrows(QuorateException.class, () -> client.awaitReady(Duration.ofMillis(500)));
    assertTrue(cluster.node(1).callers().size() <= 1);
  }

  @Test
  void readinessAndLostWriteChecksReadNoKey() {
    cluster.tentative = true;
    cluster.script((node, request) ->
        request.getRead().hasGet() || request.getRead().getMultiGet().getKeysCount() > 0
            ? Reaction.error(ErrorCode.PERMISSION_DENIED)
            : Reaction.SERVE);
    client.awaitReady(TIMEOUT);
    client.kv().put("a", "1");
    cluster.elect(cluster.node(1));
    client.awaitReady(TIMEOUT);
    client.kv().put("a", "2");
  }
}
