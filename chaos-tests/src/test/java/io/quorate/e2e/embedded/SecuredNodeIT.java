package io.quorate.e2e.embedded;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Auth;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Compare;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Grant;
import io.quorate.client.IssuedToken;
import io.quorate.client.LockLoss;
import io.quorate.client.NotFoundException;
import io.quorate.client.Op;
import io.quorate.client.Permission;
import io.quorate.client.PermissionDeniedException;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.client.ScanOptions;
import io.quorate.client.TlsOptions;
import io.quorate.client.Transaction;
import io.quorate.client.UnauthenticatedException;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.internal.ClientImpl;
import io.quorate.embedded.EmbeddedNode;
import io.quorate.embedded.EmbeddedNodeBuilder;
import io.quorate.embedded.Quorate;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.ReleaseLockRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupJob;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.peer.BackupSnapshotDownloader;
import io.quorate.tls.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Java client against nodes that require TLS and authentication. */
@Timeout(120)
class SecuredNodeIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Instant FUTURE = Instant.parse("2100-01-01T00:00:00Z");

  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(Cluster.named("secured-node").inProcess().nodes(1).tls());

  private final ClusterNode node = SHARED.get().node(1);
  private final CertificateDirectory certificates = SHARED.get().security().certificates();
  private final Auth auth = node.client().admin().auth();
  @TempDir private Path dir;

  @BeforeEach
  void createUserIfAbsent() {
    if (auth.policy().users().stream().anyMatch(user -> user.name().equals("app"))) return;
    auth.createRole(
        "app",
        List.of(Grant.keys(Permission.ADMIN, "app/"), Grant.collection(Permission.ADMIN, "app-*")));
    auth.createUser("app", List.of("app"));
  }

  private QuorateClientBuilder plaintext() {
    return QuorateClient.builder().endpoints(node.address()).timeout(TIMEOUT);
  }

  private QuorateClientBuilder anonymous() {
    return plaintext().tls(TlsOptions.trusting(certificates.ca()));
  }

  private QuorateClient app() {
    return anonymous().token(auth.createToken("app", "test").secret()).build();
  }

  private static void assertRefused(QuorateClientBuilder builder, String expected) {
    try (QuorateClient client = builder.build()) {
      String message =
          assertThrows(UnauthenticatedException.class, () -> client.kv().put("app/a", "1"))
              .details()
              .message();
      assertTrue(message.contains(expected) && !message.contains("timed out"), message);
    }
  }

  @Test
  void grantsOnAPrefixSufficeForKeysLeasesAndCollections() {
    try (QuorateClient client = app()) {
      client.awaitReady(TIMEOUT);
      assertEquals("app", client.admin().auth().whoAmI().name());
      var write = client.kv().put("app/a", "1").write();
      assertTrue(client.resolve(write.operationId()).applied());
      assertEquals("1", client.kv().get("app/a").valueString().orElseThrow());
      assertEquals(1, client.kv().deletePrefix("app/").deleted());

      long lease = client.leases().grant(TIMEOUT).id();
      var attached = PutOptions.defaults().withLeaseId(lease);
      client.kv().put("app/leased", "1", attached);
      assertThrows(
          UnsafeOperationException.class, () -> node.client().kv().put("other", "1", attached));
      var _ = client.leases().revoke(lease);

      var documents = client.collection("app-docs");
      documents.create(CollectionOptions.vectors(2, DistanceMetric.COSINE));
      documents.insert("a", new float[] {1, 0}, Map.of());
      assertEquals(1, documents.search(new float[] {1, 0}, 1).hits().size());

      assertThrows(PermissionDeniedException.class, () -> client.kv().get("other"));
      assertThrows(PermissionDeniedException.class, () -> client.admin().status());
    }
  }

  @Test
  void locksNeedThePermissionsOnTheirKeys() {
    auth.createRole("locker", List.of(Grant.keys(Permission.ADMIN, "app/")));
    auth.createRole("leases", List.of(Grant.keys(Permission.ADMIN, "elsewhere/")));
    auth.createUser("locker", List.of("locker", "leases"));
    try (QuorateClient owner = app();
        QuorateClient other =
            anonymous().token(auth.createToken("locker", "test").secret()).build()) {
      assertThrows(PermissionDeniedException.class, () -> owner.locks().acquire("other"));
      assertThrows(
          PermissionDeniedException.class, () -> owner.elections().observe("other", _ -> {}));

      // The lock passes between users, although neither may use the other's lease.
      var first = owner.locks().acquire("app/lock");
      var waiter = CompletableFuture.supplyAsync(() -> other.locks().acquire("app/lock"));
      var waiters = ScanOptions.prefix("app/lock/.waiters/");
      await().until(() -> !owner.kv().scanPage(waiters).kvs().isEmpty());
      first.close();
      try (var second = waiter.join()) {
        var lost = new CompletableFuture<LockLoss>();
        second.onLost(lost::complete);
        auth.revokeRole("locker", "locker");
        assertEquals(LockLoss.Reason.WATCH_FAILED, lost.join().reason());
      }
      assertTrue(owner.locks().holder("app/lock").isEmpty());
    }
  }

  @Test
  void aLockRequestCannotUseAnotherUsersLease() {
    auth.createUser("intruder", List.of("app"));
    try (QuorateClient owner = app();
        QuorateClient intruder =
            anonymous().token(auth.createToken("intruder", "test").secret()).build()) {
      var own = ((ClientImpl) owner).openChannel(node.address());
      var foreign = ((ClientImpl) intruder).openChannel(node.address());
      try {
        long holder = owner.leases().grant(TIMEOUT).id();
        long waiter = owner.leases().grant(TIMEOUT).id();
        var locks = LockGrpc.newBlockingStub(foreign);
        for (long lease : List.of(holder, waiter)) {
          var acquire = AcquireLockRequest.newBuilder().setName("app/own").setLeaseId(lease);
          var _ = LockGrpc.newBlockingStub(own).acquire(acquire.setWaitMs(1).build());
        }
        for (long lease : List.of(waiter, holder)) {
          var acquire = AcquireLockRequest.newBuilder().setName("app/own").setLeaseId(lease);
          var release = ReleaseLockRequest.newBuilder().setName("app/own").setLeaseId(lease);
          assertAll(
              () -> assertNotFound(() -> locks.acquire(acquire.setWaitMs(0).build())),
              () -> assertNotFound(() -> locks.acquire(acquire.setWaitMs(1).build())),
              () -> assertNotFound(() -> locks.release(release.build())));
        }
        var guarded =
            Transaction.when(Compare.leaseId("app/own/.lock").equalTo(holder))
                .then(Op.delete("app/own/.lock"));
        assertThrows(NotFoundException.class, () -> intruder.kv().transaction(guarded));
        assertEquals(2, owner.kv().scanPage(ScanOptions.prefix("app/own/")).kvs().size());
        assertTrue(owner.kv().transaction(guarded).succeeded());
        var _ = owner.leases().revoke(waiter);
      } finally {
        own.shutdownNow();
        foreign.shutdownNow();
      }
    }
  }

  private static void assertNotFound(Executable call) {
    assertEquals(
        Status.Code.NOT_FOUND,
        assertThrows(StatusRuntimeException.class, call).getStatus().getCode());
  }

  @Test
  void clientsWithoutValidCredentialsAreToldWhy() throws IOException {
    assertRefused(plaintext(), "the node requires TLS");
    assertRefused(anonymous(), "token");
    Path certificate = dir.resolve("stranger.pem");
    Path key = dir.resolve("stranger-key.pem");
    CertificateAuthority.create("other", FUTURE)
        .issueClient("admin", FUTURE)
        .write(certificate, key);
    assertRefused(
        plaintext()
            .tls(TlsOptions.trusting(certificates.ca()).withClientCertificate(certificate, key)),
        "rejected the client certificate");
  }

  @Test
  void aTokenIsRotatedThroughItsFileUntilItIsRevoked() throws IOException {
    IssuedToken first = auth.createToken("app", "first");
    IssuedToken second = auth.createToken("app", "second");
    Path file = Files.writeString(dir.resolve("token"), first.secret());
    try (QuorateClient client = anonymous().tokenFile(file).build()) {
      var _ = client.kv().delete("app/b");
      Files.writeString(file, second.secret());
      auth.revokeToken(first.id());
      var _ = client.kv().delete("app/b");

      auth.revokeToken(second.id());
      assertThrows(UnauthenticatedException.class, () -> client.kv().get("app/b"));
    }
  }

  @Test
  void onlyAnAdministratorCanDownloadABackup() throws Exception {
    var status = node.client().admin().status();
    var store = BackupStore.open(dir.resolve("backups").toString(), null, ProgressListener.NONE);
    var from = new BackupJob.Source(status.cluster(), status.groupId(), "n1", node.address(), 1);
    try (var source = new BackupSnapshotDownloader(((ClientImpl) node.client())::openChannel)) {
      assertFalse(new BackupJob(store, source).run(from).backup().files().isEmpty());
    }
    try (QuorateClient client = app();
        var source = new BackupSnapshotDownloader(((ClientImpl) client)::openChannel)) {
      var denied =
          assertThrows(RequestException.class, () -> new BackupJob(store, source).run(from));
      assertEquals(ErrorCode.PERMISSION_DENIED, denied.error().getCode());
    }
  }

  @Test
  void aNodeJoinsWithItsOwnCertificate() throws IOException {
    try (EmbeddedNode first = embedded("a").start();
        EmbeddedNode second = embedded("b").join(first.address()).start()) {
      second.client().kv().withTimeout(TIMEOUT).put("a", "1");
      assertEquals("node", second.client().admin().auth().whoAmI().method());
    }
  }

  private EmbeddedNodeBuilder embedded(String name) throws IOException {
    certificates.createMissing("quorate", Map.of(name, List.of("127.0.0.1")));
    return Quorate.embedded()
        .name(name)
        .tls(certificates.certificate(name), certificates.key(name), certificates.ca())
        .requireAuth();
  }
}
