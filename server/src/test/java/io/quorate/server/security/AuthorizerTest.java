package io.quorate.server.security;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.proto.internal.v1.DelegatedCaller;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.AuthRole;
import io.quorate.proto.v1.AuthToken;
import io.quorate.proto.v1.AuthUser;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.CollectionList;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.Grant;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.Permission;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.admission.Admission;
import io.quorate.server.admission.CallType;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.admission.Ticket;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Credentials;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.Principal;
import io.quorate.server.api.Priority;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WatchApi;
import io.quorate.server.api.WatchApi.WatchStream;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.config.TestConfigs;
import io.quorate.tls.BearerToken;
import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the cases of access control that depend on timing or on unusual keys. */
class AuthorizerTest {
  private static final BearerToken TOKEN = BearerToken.generate();
  private static final long EXPIRES_MS = 1000;
  private static final AuthPolicy POLICY =
      AuthPolicy.newBuilder()
          .setEnabled(true)
          .addRoles(
              role("reader", "a")
                  .addGrants(
                      Grant.newBuilder().setPermission(Permission.READ).setCollection("mine*")))
          .addUsers(AuthUser.newBuilder().setName("alice").addRoles("reader"))
          .addTokens(
              AuthToken.newBuilder()
                  .setId(TOKEN.id())
                  .setUser("alice")
                  .setHash(ByteString.copyFrom(TOKEN.hash()))
                  .setExpiresMs(EXPIRES_MS))
          .build();
  private static final Caller ALICE =
      caller(Credentials.of(Credentials.ANONYMOUS, "Bearer " + TOKEN.secretText()));

  private Optional<AuthPolicy> policy = Optional.of(POLICY);
  private long nowMs;
  private final List<String> records = new ArrayList<>();
  private final AuditLog audit = new AuditLog("n1", records::add);
  private final Authorizer authorizer =
      new Authorizer(
          () -> policy,
          TestConfigs.DEFAULT,
          audit,
          () -> Instant.ofEpochMilli(nowMs),
          null,
          _ -> {});

  @Test
  void aRangeMustLieInsideTheUnionOfThePrefixes() {
    var permissions =
        new Permissions(
            Stream.of(role("one", "a", "ab", "c\u00ff", "\u00ff\u00ff"), role("two", "b", "d"))
                .map(role -> new Permissions.Role(role.build()))
                .toList());
    for (String range : List.of("a-b", "ab-c", "az-bz", "c\u00ff-e", "\u00ff\u00ff-", "d1-d1")) {
      assertTrue(allows(permissions, range), range);
    }
    for (String range : List.of("-", "-b", "a-", "a-c\0", "c-d", "d-e\0", "\u00ff-", "z-a")) {
      assertFalse(allows(permissions, range), range);
    }
    assertTrue(permissions.allowsKey(Permission.READ, bytes("az")));
    assertFalse(permissions.allowsKey(Permission.READ, bytes("c")));
    assertFalse(permissions.allowsKey(Permission.WRITE, bytes("a")));
    assertTrue(
        allows(new Permissions(List.of(new Permissions.Role(role("all", "").build()))), "-"));
  }

  private static boolean allows(Permissions permissions, String range) {
    String[] bounds = range.split("-", -1);
    return permissions.allowsRange(Permission.READ, bytes(bounds[0]), bytes(bounds[1]));
  }

  @Test
  void rejectsWrongRevokedAndExpiredTokens() {
    Caller forwarded =
        caller(
            new Credentials.Delegated(
                DelegatedCaller.newBuilder().setUser("alice").setTokenId(TOKEN.id()).build()));
    assertEquals(new Principal("alice", TOKEN.id(), "", true), authorize(ALICE).principal());
    assertEquals(authorize(ALICE).principal(), authorize(forwarded).principal());
    String wrongSecret =
        rejection(caller(new Credentials.Token(TOKEN.id(), ByteString.copyFrom(new byte[32]))));

    nowMs = EXPIRES_MS;
    assertTrue(rejection(ALICE).contains("expired"));
    assertTrue(rejection(forwarded).contains("expired"));

    policy = Optional.of(POLICY.toBuilder().clearTokens().build());
    assertEquals(wrongSecret, rejection(ALICE));
    assertEquals(wrongSecret, rejection(forwarded));
  }

  @Test
  void identifiesCallersWhileAccessControlIsOff() {
    policy = Optional.of(POLICY.toBuilder().setEnabled(false).build());
    assertEquals(new Principal("alice", TOKEN.id(), "", false), authorize(ALICE).principal());
    assertEquals(
        Principal.NONE, authorize(caller(new Credentials.Token("", ByteString.EMPTY))).principal());
  }

  @Test
  void anUnknownPolicyMakesTheNodeUnavailable() {
    policy = Optional.empty();
    assertTrue(rejection(ALICE).startsWith("UNAVAILABLE"));
    assertFalse(authorizer.maySeeProbeReason(ALICE));
    assertTrue(authorizer.maySeeProbeReason(caller(new Credentials.ClientCertificate("alice"))));
  }

  @Test
  void checksReadsAgainAfterThePolicyChanges() {
    var pending = new CompletableFuture<ReadReply>();
    AuthorizedKv kv = protect(_ -> pending);
    var get = ReadRequest.newBuilder().setGet(Get.newBuilder().setKey(bytes("a"))).build();
    var replies =
        List.of(
            kv.read(get, context()), kv.readAll(List.of(get), context(), Runnable::run).getFirst());

    policy = Optional.of(POLICY.toBuilder().clearRoles().build());
    pending.complete(ReadReply.getDefaultInstance());

    for (var reply : replies) {
      assertEquals(
          ErrorCode.PERMISSION_DENIED,
          assertInstanceOf(RequestException.class, reply.exceptionNow()).error().getCode());
    }
  }

  /** Clients that each get a token and then open a watch would retain one policy each. */
  @Test
  void idleCallsAndWatchesDoNotRetainAReplacedPolicy() {
    policy = Optional.of(POLICY.toBuilder().build());
    var replaced = new WeakReference<>(policy.orElseThrow());
    var admission =
        new Admission(authorizer, ProcessResources.unshared(), NetworkSettings.DEFAULT_CONNECTIONS);
    var type = new CallType("test", Rule.AUTHENTICATED, CallType.Kind.WATCH, Priority.NORMAL);
    var request = WatchRequest.newBuilder().setKey(bytes("a")).build();
    AuthorizedKv kv = protect(_ -> new CompletableFuture<>());

    try (Ticket ticket = admission.admit(type, ALICE, _ -> {});
        WatchStream watch = kv.watch(request, context()).join()) {
      ticket.acceptRequest();
      policy = Optional.of(POLICY.toBuilder().clearTokens().build());
      assertTrue(rejection(ALICE).startsWith("UNAUTHENTICATED"));
      await()
          .until(() -> {
            System.gc();
            return replaced.get() == null;
          });

      assertThrows(RequestException.class, ticket::acceptRequest);
      assertThrows(RequestException.class, watch::poll);
    }
  }

  @Test
  void theNextPageOfCollectionsIsNeverAHiddenName() {
    AuthorizedKv kv =
        protect(request ->
            CompletableFuture.completedFuture(
                ReadReply.newBuilder()
                    .setCollections(
                        request.getListCollections().getPage().isEmpty()
                            ? page("hidden2", "hidden1", "mine1")
                            : page("mine3", "hidden2", "mine2"))
                    .build()));
    var list = ReadRequest.newBuilder().setListCollections(ListCollections.getDefaultInstance());
    assertEquals(
        page("mine3", "mine1", "mine2"), kv.read(list.build(), context()).join().getCollections());
  }

  @Test
  void countsTheDenialsThatTheAuditLogSuppresses() {
    int denials = 0;
    while (denials == records.size()) {
      rejection(caller(Credentials.ANONYMOUS));
      denials++;
    }
    audit.reportSuppressed();
    assertTrue(
        records.getLast().endsWith("\"event\":\"suppressed\",\"count\":1}"), records.getLast());
  }

  @Test
  void aClientCertificateIsNeverAuditedAsANode() {
    rejection(caller(new Credentials.ClientCertificate("node:n1")));
    assertTrue(records.getLast().contains("\"common_name\":\"node:n1\""), records.getLast());
    assertFalse(records.getLast().contains("\"user\":"), records.getLast());
  }

  @Test
  void explainsMalformedCredentials() {
    String header = rejection(caller(Credentials.of(Credentials.ANONYMOUS, TOKEN.secretText())));
    assertTrue(header.contains("Bearer") && !header.contains(TOKEN.secretText()), header);
    String certificate = rejection(caller(new Credentials.ClientCertificate("")));
    assertTrue(certificate.contains("exactly one common name"), certificate);
  }

  @Test
  void rotatesTheAuditFile(@TempDir Path directory) throws Exception {
    try (var file = new AuditFile(directory.resolve("audit.log"), 1, "n1")) {
      for (int i = 0; i < 7; i++) {
        file.log()
            .denied(
                ALICE,
                "action" + i,
                RequestException.refused("s3://key:secret@bucket " + TOKEN.secretText()).error());
      }
    }
    String latest = Files.readString(directory.resolve("audit.log"));
    assertTrue(
        latest.contains("action6") && latest.contains("s3://bucket qt_" + TOKEN.id() + "\""),
        latest);
    assertTrue(Files.readString(directory.resolve("audit.log.4")).contains("action2"));
    assertFalse(Files.exists(directory.resolve("audit.log.5")));
  }

  @Test
  void recordsSuppressedDenialsWithoutAnotherRecord(@TempDir Path directory) {
    Path path = directory.resolve("audit.log");
    try (var file = new AuditFile(path, 1 << 30, "n1")) {
      while (!file.log().hasSuppressed()) {
        file.log().denied(ALICE, "action", RequestException.refused("denied").error());
      }
      await().until(() -> Files.exists(path) && Files.readString(path).contains("suppressed"));
    }
  }

  private AuthorizedKv protect(Function<ReadRequest, CompletableFuture<ReadReply>> replies) {
    ReadApi reads = (request, _) -> replies.apply(request);
    WatchApi watches = (_, _) -> CompletableFuture.completedFuture(new EndlessWatch());
    return new AuthorizedKv(authorizer, new KvApi((_, _, _) -> List.of(), reads, watches));
  }

  private static final class EndlessWatch implements WatchStream {
    @Override
    public WatchResponse poll() {
      return WatchResponse.getDefaultInstance();
    }

    @Override
    public WatchResponse pollRecent(int maxBytes) {
      return poll();
    }

    @Override
    public void putBack() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void requestProgress(long revision) {}

    @Override
    public void onAvailable(Runnable listener) {}

    @Override
    public void close() {}
  }

  private static CollectionList page(String next, String... names) {
    var page = CollectionList.newBuilder().setNextPage(next);
    Stream.of(names).forEach(name -> page.addCollections(Collection.newBuilder().setName(name)));
    return page.build();
  }

  private Caller authorize(Caller caller) {
    return authorizer.authorize(caller, Rule.AUTHENTICATED, "test");
  }

  private String rejection(Caller caller) {
    return String.valueOf(
        assertThrows(RequestException.class, () -> authorize(caller)).getMessage());
  }

  private static RequestContext context() {
    return new RequestContext(Deadline.ofRequest(0), ALICE);
  }

  private static Caller caller(Credentials credentials) {
    return new Caller(Caller.Origin.CLIENT, "127.0.0.1:1", credentials);
  }

  private static AuthRole.Builder role(String name, String... readablePrefixes) {
    var role = AuthRole.newBuilder().setName(name);
    for (String prefix : readablePrefixes) {
      role.addGrants(Grant.newBuilder().setPermission(Permission.READ).setKeyPrefix(bytes(prefix)));
    }
    return role;
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFrom(text, StandardCharsets.ISO_8859_1);
  }
}
