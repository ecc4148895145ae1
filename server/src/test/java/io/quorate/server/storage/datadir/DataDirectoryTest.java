package io.quorate.server.storage.datadir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.ReplicaSet;
import io.quorate.server.api.StartupException;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

class DataDirectoryTest {
  private static final String GROUP = UUID.randomUUID().toString();

  @TempDir Path temp;

  private DataDirectory open() {
    return DataDirectory.open(temp.resolve("data"), "c", "n1");
  }

  private static GroupSpec groupOf(DataDirectory directory) {
    return new GroupSpec(
        GROUP,
        1,
        List.of(new GroupSpec.Member(directory.nodeId(), "n1", "h:0", "h:1", "h:2", true)));
  }

  /** Creates a data directory whose node has joined a Raft group, and returns the node ID. */
  private String createInGroup() {
    try (DataDirectory directory = open()) {
      directory.enter(groupOf(directory));
      return directory.nodeId();
    }
  }

  private static Path state(Path data) throws IOException {
    return Files.createDirectories(data.resolve("groups").resolve(GROUP).resolve("state"));
  }

  private static String startupError(Executable opening) {
    return String.valueOf(assertThrows(StartupException.class, opening).getMessage());
  }

  private static void delete(Path tree) throws IOException {
    try (Stream<Path> files = Files.walk(tree)) {
      for (Path file : files.sorted(java.util.Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  @Test
  void createsAStableIdentityInAnEmptyDirectory() {
    String id;
    try (DataDirectory directory = open()) {
      id = directory.nodeId();
      assertEquals(Optional.empty(), directory.enteredGroup());
      assertFalse(directory.isRejoining());
      assertTrue(Files.isDirectory(directory.groups()));
    }
    try (DataDirectory directory = open()) {
      assertEquals(id, directory.nodeId());
    }
  }

  @Test
  void persistsTheGroupAndAnInitialRaftMeta() throws IOException {
    String id = createInGroup();
    try (DataDirectory directory = open()) {
      assertEquals(id, directory.nodeId());
      assertEquals(groupOf(directory), directory.enteredGroup().orElseThrow());
      assertEquals(
          "term=0\nvotedFor=\n",
          Files.readString(directory.groupDirectory(GROUP).log().resolve("raft-meta")));
    }
  }

  @Test
  void rejectsEnteringASecondGroup() {
    createInGroup();
    try (DataDirectory directory = open()) {
      GroupSpec other = new GroupSpec(UUID.randomUUID().toString(), 1, groupOf(directory).peers());
      assertThrows(IllegalStateException.class, () -> directory.enter(other));
      GroupSpec withoutUs = new GroupSpec(GROUP, 1, List.of());
      assertThrows(IllegalArgumentException.class, () -> directory.enter(withoutUs));
      assertEquals(GROUP, directory.enteredGroup().orElseThrow().groupId());
    }
  }

  @Test
  void updatesItsOwnAddressesFromTheConfiguration() {
    String id = createInGroup();
    try (DataDirectory directory = open()) {
      directory.updateOwnAddress(new PeerAddress(id, "n1", "new:0", "new:1", "new:2"));
    }
    try (DataDirectory directory = open()) {
      assertEquals("new:1", directory.enteredGroup().orElseThrow().peer(id).orElseThrow().raft());
      assertTrue(directory.enteredGroup().orElseThrow().peer(id).orElseThrow().voter());
    }
  }

  @Test
  void retiresTheIdentityAndKeepsItsDataWhenTheLogIsWiped() throws IOException {
    String id = createInGroup();
    Path data = temp.resolve("data");
    Files.writeString(state(data).resolve("file"), "kept");
    delete(data.resolve("groups").resolve(GROUP).resolve("current"));
    String renewed;
    try (DataDirectory directory = open()) {
      renewed = directory.nodeId();
      assertNotEquals(id, renewed);
      assertEquals(Optional.empty(), directory.enteredGroup());
      assertTrue(directory.isRejoining());
      assertFalse(Files.exists(directory.groupDirectory(GROUP).root()));
      assertEquals("kept", Files.readString(state(data.resolve("old-" + id)).resolve("file")));
      assertTrue(Files.readString(data.resolve("old-" + id).resolve("node.json")).contains(id));
    }
    try (DataDirectory directory = open()) {
      assertEquals(renewed, directory.nodeId(), "the identity must be replaced only once");
      assertTrue(directory.isRejoining());
    }
  }

  @Test
  void retiresTheIdentityWhenRaftMetaIsMissing() throws IOException {
    String id = createInGroup();
    Files.delete(temp.resolve("data/groups").resolve(GROUP).resolve("current/raft-meta"));
    try (DataDirectory directory = open()) {
      assertNotEquals(id, directory.nodeId());
    }
  }

  @Test
  void segmentsWithoutRaftMetaAreNotSetAside() throws IOException {
    String id = createInGroup();
    Path log = temp.resolve("data/groups").resolve(GROUP).resolve("current");
    Files.move(log.resolve("raft-meta"), log.resolve("log_inprogress_0"));
    try (DataDirectory directory = open()) {
      assertEquals(id, directory.nodeId());
    }
  }

  @Test
  void keepsTheIdentityWhenOnlyTheStateIsLost() throws IOException {
    String id = createInGroup();
    delete(state(temp.resolve("data")));
    try (DataDirectory directory = open()) {
      assertEquals(id, directory.nodeId());
      assertTrue(directory.enteredGroup().isPresent());
    }
  }

  @Test
  void completesAnInterruptedIdentityReplacement() throws IOException {
    String id = createInGroup();
    Path data = temp.resolve("data");
    // Simulate a crash after the log was moved but before node.json was replaced.
    Files.createDirectories(data.resolve("old-" + id));
    Files.move(data.resolve("groups"), data.resolve("old-" + id).resolve("groups"));
    try (DataDirectory directory = open()) {
      assertNotEquals(id, directory.nodeId());
      assertTrue(Files.exists(data.resolve("old-" + id).resolve("groups").resolve(GROUP)));
    }
  }

  @Test
  void deletesAGroupThatWasNeverEntered() throws IOException {
    String id;
    try (DataDirectory directory = open()) {
      id = directory.nodeId();
      Files.createDirectories(directory.groupDirectory(GROUP).log());
    }
    try (DataDirectory directory = open()) {
      assertEquals(id, directory.nodeId());
      assertFalse(Files.exists(directory.groupDirectory(GROUP).root()));
    }
  }

  @Test
  void keepsDataCopiedIntoANewDirectory() throws IOException {
    String id;
    try (DataDirectory directory = open()) {
      id = directory.nodeId();
    }
    Files.writeString(state(temp.resolve("data")).resolve("file"), "kept");
    open().close();
    Path old = temp.resolve("data").resolve("old-" + id);
    assertEquals("kept", Files.readString(state(old).resolve("file")));
  }

  @Test
  void rejectsDataOfAnotherNodeOrCluster() {
    createInGroup();
    String cluster = startupError(() -> DataDirectory.open(temp.resolve("data"), "other", "n1"));
    assertTrue(cluster.contains("\"c\"") && cluster.contains("\"other\""), cluster);
    String node = startupError(() -> DataDirectory.open(temp.resolve("data"), "c", "n2"));
    assertTrue(node.contains("\"n1\"") && node.contains("\"n2\""), node);
    // This succeeds only if the failed attempts above released the directory lock.
    open().close();
  }

  @Test
  void rejectsAnUnreadableRecordWithoutReplacingIt() throws IOException {
    open().close();
    Path data = temp.resolve("data");
    for (String text : List.of("", "{\"name\":", "{}", "[]")) {
      Files.writeString(data.resolve("node.json"), text);
      assertThrows(StartupException.class, this::open, text);
      assertEquals(text, Files.readString(data.resolve("node.json")));
    }
  }

  @Test
  void rejectsALogWithoutNodeJson() throws IOException {
    createInGroup();
    Files.delete(temp.resolve("data/node.json"));
    assertTrue(startupError(this::open).contains("node.json"));
  }

  @Test
  void rejectsASecondOpenInTheSameProcess() {
    try (DataDirectory first = open()) {
      String message = startupError(this::open);
      assertTrue(message.contains("pid " + ProcessHandle.current().pid()), message);
      assertFalse(first.nodeId().isEmpty());
    }
    open().close();
  }

  @Test
  void staysLockedUntilTheOtherProcessExits() throws Exception {
    Process holder =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                LockHolder.class.getName(),
                temp.resolve("data").toString())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    try (BufferedReader out =
        new BufferedReader(
            new InputStreamReader(holder.getInputStream(), StandardCharsets.UTF_8))) {
      while (!"held".equals(out.readLine())) {
        assertTrue(holder.isAlive(), "the other process exited before it locked the directory");
      }
      String message = startupError(this::open);
      assertTrue(
          message.contains("is used by a running process (pid " + holder.pid() + ")"), message);
    } finally {
      holder.destroyForcibly();
      assertTrue(holder.waitFor(10, TimeUnit.SECONDS));
    }
    open().close();
  }

  /** A child process that locks a data directory until it is killed. */
  static final class LockHolder {
    private LockHolder() {}

    public static void main(String[] args) throws IOException {
      try (DataDirectory directory = DataDirectory.open(Path.of(args[0]), "c", "n1")) {
        System.out.println("held");
        System.out.flush();
        System.in.read();
        System.out.println("released " + directory.nodeId());
      }
    }
  }

  /**
   * Creates the {@code old-<id>} directory that holds the data of a previous node ID, as if it had
   * been set aside the given number of minutes ago.
   */
  private Path createRetiredDirectory(String id, long minutesAgo) throws IOException {
    Path old = Files.createDirectories(temp.resolve("data").resolve("old-" + id));
    Files.writeString(Files.createDirectories(old.resolve("state/gen-1")).resolve("file"), "kept");
    Files.setLastModifiedTime(
        old, FileTime.from(Instant.now().minus(Duration.ofMinutes(minutesAgo))));
    return old;
  }

  @Test
  void keepsOnlyTheNewestRetiredIdentity() throws IOException {
    createInGroup();
    Path oldest = createRetiredDirectory(UUID.randomUUID().toString(), 30);
    Path newest = createRetiredDirectory(UUID.randomUUID().toString(), 10);
    Path middle = createRetiredDirectory(UUID.randomUUID().toString(), 20);
    Path unrelated = createRetiredDirectory("notes", 40);
    open().close();
    assertFalse(Files.exists(oldest));
    assertFalse(Files.exists(middle));
    assertTrue(Files.exists(newest.resolve("state/gen-1/file")));
    assertTrue(
        Files.exists(unrelated), "a directory that does not belong to an identity must be kept");
  }

  @Test
  void keepsTheIdentityThatWasJustRetired() throws IOException {
    String retiredId = createInGroup();
    Path before = createRetiredDirectory(UUID.randomUUID().toString(), 10);
    delete(temp.resolve("data/groups"));
    open().close();
    assertFalse(Files.exists(before));
    assertTrue(Files.exists(temp.resolve("data").resolve("old-" + retiredId)));
  }

  @Test
  void explainsWhyTheDirectoryIsNotUsable() throws IOException {
    Path data = Files.createFile(temp.resolve("data"));
    assertEquals(
        "data directory %1$s is not usable: %1$s: file exists".formatted(data),
        assertThrows(StartupException.class, this::open).getMessage());
  }

  @Test
  void aNewDirectoryIsPrivateAndAnExistingOneKeepsItsPermissions() throws IOException {
    Path data = temp.resolve("data");
    Path restored = temp.resolve("parent/restored");
    open().close();
    DataDirectoryBuilder.create(restored, "c", "n1").close();
    for (Path created : List.of(data, restored)) {
      assertEquals(
          PosixFilePermissions.fromString("rwx------"), Files.getPosixFilePermissions(created));
      assertEquals(Optional.empty(), PrivateDirectory.warning(created));
    }

    Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxr-x---"));
    open().close();
    assertTrue(PrivateDirectory.warning(data).orElseThrow().contains("rwxr-x---"));
  }

  @Test
  void entersALaterEpochBeforeTheLogIsMigrated() throws IOException {
    createInGroup();
    GroupSpec next;
    try (DataDirectory directory = open()) {
      GroupSpec first = groupOf(directory);
      assertEquals(Optional.of(Ballot.of(first)), directory.promisedBallot());
      Ballot ballot = new Ballot(2, UUID.randomUUID().toString());
      directory.promise(ballot);
      next =
          new GroupSpec(
              GROUP,
              2,
              first.peers(),
              new EpochHistory(
                  ballot.id(),
                  List.of(new EpochHistory.Ancestor(GROUP, 1, 1, 7, false)),
                  new ReplicaSet(
                      directory.nodeId(), Set.of(directory.nodeId()), 1, "async", 1, false, 2),
                  List.of(),
                  false,
                  "consensus"));
      directory.enterEpoch(next);
      assertEquals(Optional.of(first), directory.formerGroup());
    }
    try (DataDirectory directory = open()) {
      assertEquals(Optional.of(next), directory.enteredGroup());
      assertEquals(Optional.of(Ballot.of(next)), directory.promisedBallot());
      assertTrue(directory.formerGroup().isPresent());
      Files.writeString(
          directory.groupDirectory(GROUP).log().resolve("raft-meta"),
          "term=1000000000001\nvotedFor=\n");
      assertEquals(Optional.empty(), directory.formerGroup());
    }
    try (DataDirectory directory = open()) {
      assertEquals(Optional.of(next), directory.enteredGroup());
    }
  }
}
