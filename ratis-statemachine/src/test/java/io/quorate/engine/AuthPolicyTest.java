package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.quorate.auth.AuthTable;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.Limits;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Results;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.AuthRole;
import io.quorate.proto.v1.AuthToken;
import io.quorate.proto.v1.AuthUser;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Grant;
import io.quorate.proto.v1.Permission;
import io.quorate.proto.v1.RoleBinding;
import io.quorate.proto.v1.UserLimits;
import io.quorate.store.Checkpoint;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateDirectory;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuthPolicyTest extends EngineFixture {
  private static final String TOKEN_ID = "0123456789abcdef";
  private static final Grant READ_APP = prefix("app/");
  private static final AuthToken TOKEN =
      AuthToken.newBuilder()
          .setId(TOKEN_ID)
          .setUser("alice")
          .setHash(ByteString.copyFromUtf8("h".repeat(32)))
          .build();

  private static AuthChange.Builder change() {
    return AuthChange.newBuilder();
  }

  private static Grant prefix(String prefix) {
    return Grant.newBuilder()
        .setPermission(Permission.READ)
        .setKeyPrefix(ByteString.copyFromUtf8(prefix))
        .build();
  }

  private static AuthUser.Builder user(String name, String... roles) {
    return AuthUser.newBuilder().setName(name).addAllRoles(List.of(roles));
  }

  private static AuthRole.Builder role(String name, Grant... grants) {
    return AuthRole.newBuilder().setName(name).addAllGrants(List.of(grants));
  }

  private static RoleBinding.Builder binding(String user, String role) {
    return RoleBinding.newBuilder().setUser(user).setRole(role);
  }

  private AuthPolicy policy() {
    return driver.engine.authPolicy();
  }

  private void apply(AuthChange.Builder change) {
    assertEquals(Results.DONE, driver.run(new Command.ChangeAuth(change.build())));
  }

  private void assertRejected(ErrorCode reason, String text, AuthChange.Builder change) {
    AuthPolicy before = policy();
    var rejected = driver.run(new Command.ChangeAuth(change.build())).getRejected();
    assertEquals(reason, rejected.getCode());
    assertTrue(rejected.getMessage().contains(text), rejected.getMessage());
    assertSame(before, policy());
  }

  @BeforeEach
  void createAlice() {
    assertEquals(AuthTable.INITIAL_POLICY, policy());
    apply(change().setCreateRole(role("app", READ_APP)));
    apply(change().setCreateUser(user("alice", "app")));
    apply(change().setCreateToken(TOKEN));
  }

  @Test
  void editsUsersAndRoles() {
    var limits = UserLimits.newBuilder().setMaxStreams(3);
    apply(change().setGrantRole(binding("alice", "admin")));
    apply(change().setGrantRole(binding("alice", "admin")));
    apply(change().setSetLimits(user("alice", "ignored").setLimits(limits)));
    assertEquals(user("alice", "admin", "app").setLimits(limits).build(), policy().getUsers(1));
    apply(change().setAddGrants(role("app", READ_APP, prefix("b"), prefix("b"))));
    apply(change().setRemoveGrants(role("app", READ_APP)));
    assertEquals(role("app", prefix("b")).build(), policy().getRoles(1));
    apply(change().setRevokeToken(TOKEN_ID));
    assertEquals(0, policy().getTokensCount());
  }

  @Test
  void deletionsCascade() {
    apply(change().setDeleteRole("app"));
    assertEquals(user("alice").build(), policy().getUsers(1));
    apply(change().setDeleteUser("alice"));
    assertEquals(AuthTable.INITIAL_POLICY, policy());
  }

  @Test
  void rejectionsNameTheProblemAndChangeNothing() {
    assertRejected(
        ErrorCode.ALREADY_EXISTS, "user \"alice\"", change().setCreateUser(user("alice")));
    assertRejected(ErrorCode.ALREADY_EXISTS, "role \"app\"", change().setCreateRole(role("app")));
    assertRejected(ErrorCode.ALREADY_EXISTS, TOKEN_ID, change().setCreateToken(TOKEN));
    assertRejected(ErrorCode.NOT_FOUND, "role \"x\"", change().setCreateUser(user("bob", "x")));
    assertRejected(
        ErrorCode.NOT_FOUND, "user \"x\"", change().setCreateToken(TOKEN.toBuilder().setUser("x")));
    assertRejected(
        ErrorCode.NOT_FOUND, "role \"admin\"", change().setRevokeRole(binding("alice", "admin")));
    assertRejected(
        ErrorCode.NOT_FOUND,
        "read on key prefix \"x\"",
        change().setRemoveGrants(role("app", READ_APP, prefix("x"))));
    assertRejected(
        ErrorCode.NOT_FOUND,
        "read on all keys;",
        change().setRemoveGrants(role("app", prefix(""))));
    assertRejected(ErrorCode.NOT_FOUND, "token", change().setRevokeToken("f".repeat(16)));
    assertRejected(
        ErrorCode.INVALID_ARGUMENT,
        "in the past",
        change().setCreateToken(TOKEN.toBuilder().setExpiresMs(1)));
    assertRejected(ErrorCode.REFUSED, "built in", change().setDeleteRole("admin"));
    assertRejected(ErrorCode.REFUSED, "built in", change().setAddGrants(role("admin", READ_APP)));
  }

  @Test
  void keepsOneAdministrator() {
    String last = "last administrator";
    Grant admin = Grant.newBuilder().setPermission(Permission.ADMIN).setCluster(true).build();
    assertRejected(ErrorCode.REFUSED, last, change().setDeleteUser("admin"));
    assertRejected(ErrorCode.REFUSED, last, change().setRevokeRole(binding("admin", "admin")));
    apply(change().setAddGrants(role("app", admin)));
    apply(change().setDeleteUser("admin"));
    assertRejected(ErrorCode.REFUSED, last, change().setDeleteRole("app"));
    assertRejected(ErrorCode.REFUSED, last, change().setRemoveGrants(role("app", admin)));
  }

  @Test
  void invalidChangesNeverReachTheLogAndAreNotRepeatedInErrors() {
    Grant.Builder write = Grant.newBuilder().setPermission(Permission.WRITE);
    for (AuthChange.Builder invalid :
        List.of(
            change(),
            change().setCreateUser(user("")),
            change().setCreateUser(user("a secret")),
            change().setCreateUser(user("node:secret")),
            change().setCreateUser(user("mirror:secret")),
            change().setCreateRole(role("a:secret")),
            change().setRevokeToken("secret"),
            change().setCreateToken(TOKEN.toBuilder().clearHash()),
            change().setCreateToken(TOKEN.toBuilder().setDescription("secret\n")),
            change().setAddGrants(role("app")),
            change().setAddGrants(role("app", READ_APP.toBuilder().clearPermission().build())),
            change().setAddGrants(role("app", write.build())),
            change().setAddGrants(role("app", write.setCluster(true).build())),
            change().setAddGrants(role("app", write.setCollection("a*secret").build())))) {
      var error =
          assertThrows(
              InvalidCommandException.class, () -> new Command.ChangeAuth(invalid.build()));
      assertFalse(error.toString().contains("secret"), error::toString);
    }
  }

  @Test
  void aUserNameThatOlderReleasesCannotDecodeNeedsANewEntryVersion() {
    for (String name : List.of("kube-apiserver-etcd-client", "system:etcd-client")) {
      var binding = RoleBinding.newBuilder().setUser(name).setRole("app");
      for (AuthChange.Builder change :
          List.of(
              change().setCreateUser(user(name)),
              change().setDeleteUser(name),
              change().setSetLimits(user(name)),
              change().setGrantRole(binding),
              change().setRevokeRole(binding),
              change().setCreateToken(TOKEN.toBuilder().setUser(name)))) {
        assertEquals(
            name.contains(":") ? 3 : 1, new Command.ChangeAuth(change.build()).minEntryVersion());
      }
    }
  }

  @Test
  void unknownFieldsAreNotStored() {
    var field = UnknownFieldSet.Field.newBuilder().addVarint(1).build();
    var unknown = UnknownFieldSet.newBuilder().addField(99, field).build();
    apply(
        change().setAddGrants(role("app", READ_APP.toBuilder().setUnknownFields(unknown).build())));
    assertEquals(role("app", READ_APP).build(), policy().getRoles(1));
  }

  @Test
  void sizeAndWorkAreBounded() {
    Grant[] grants =
        IntStream.range(0, 250).mapToObj(i -> prefix(i + "k".repeat(4000))).toArray(Grant[]::new);
    for (String name : List.of("a", "b", "c")) {
      apply(change().setCreateRole(role(name, grants)));
    }
    assertRejected(ErrorCode.REFUSED, "bytes", change().setCreateRole(role("d", grants)));
    Grant[] many =
        IntStream.range(0, Limits.ROLE_GRANTS).mapToObj(i -> prefix("k" + i)).toArray(Grant[]::new);
    assertRejected(ErrorCode.REFUSED, "1001 grants", change().setAddGrants(role("app", many)));

    var enable = ProposedCommand.of(new Command.ChangeAuth(change().setSetEnabled(true).build()));
    var results = driver.entry(Collections.nCopies(10, enable).toArray(ProposedCommand[]::new));
    assertEquals(Results.DEFERRED, results.getLast().result());
    assertTrue(policy().getEnabled());
  }

  @Test
  void thePolicyIsInTheDigestButNotInTheChangeLog() {
    String before = driver.engine.digest().root();
    apply(change().setSetEnabled(true));
    assertNotEquals(before, driver.engine.digest().root());
    try (StateView view = driver.engine.view()) {
      assertTrue(view.scrub().isClean());
      assertEquals(List.of(), view.changes(1, 10));
      assertEquals("policy", view.name(ColumnFamily.LEASE, Keyspace.AUTH_POLICY_KEY).kind());
    }
  }

  @Test
  void thePolicySurvivesFullSyncsAndRestores(@TempDir Path copies) {
    Path backup = copies.resolve("backup");
    var _ = driver.engine.checkpoint(backup);
    int copy = 0;
    for (Checkpoint checkpoint :
        List.of(
            driver.engine.checkpoint(copies.resolve("member")),
            driver.engine.checkpointWithoutData(copies.resolve("witness")),
            ClusterStateReset.begin(backup, copies.resolve("restored"), Bytes.utf8("{}")))) {
      Path target = copies.resolve("target-" + copy++);
      new StateDirectory(target).install(checkpoint);
      try (var other = new Driver(target);
          StateView view = other.engine.view()) {
        assertEquals(policy(), other.engine.authPolicy());
        assertTrue(view.scrub().isClean());
      }
    }
  }

  @Test
  void aWitnessAppliesChanges() {
    var command = new Command.ChangeAuth(change().setCreateToken(TOKEN).build());
    var entry = new Entry(1, 1, List.of(ProposedCommand.of(command)));
    assertEquals(entry, EntryCodec.decode(EntryCodec.encode(entry.withoutData())));
    assertFalse(entry.toString().contains("hhh"), entry::toString);
  }
}
