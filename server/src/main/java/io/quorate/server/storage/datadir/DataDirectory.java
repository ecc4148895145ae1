package io.quorate.server.storage.datadir;

import static java.util.stream.Collectors.joining;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.cluster.TermHistory;
import io.quorate.server.api.StartupException;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The folder that holds everything a node knows, and the identity that lives and dies with it.
 * Thread-safe.
 */
public final class DataDirectory implements NodeIdentity, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

  /** What Ratis itself writes when it formats a directory: term 0, no vote. */
  private static final byte[] NEVER_VOTED =
      "term=0\nvotedFor=\n".getBytes(StandardCharsets.ISO_8859_1);

  /** A file: why the identity was removed from its cluster. */
  private static final String REMOVED = "REMOVED";

  /** A file that holds the reason why the node halted. An operator deletes it to clear the halt. */
  private static final String HALTED = "HALTED";

  /** To write down what a start finds. */
  private static final long NEEDED_BYTES = 1 << 20;

  /** What belongs to an identity, in this layout and the first one. */
  private static final List<String> PARTS =
      List.of(
          "groups",
          "raft",
          "state",
          "transfer",
          "installed-checkpoint",
          "members",
          REMOVED,
          HALTED);

  private final Path root;
  private final DirectoryLock lock;

  @GuardedBy("this")
  private NodeRecord record;

  /** Why the cluster does not count this identity in any more. */
  private volatile @Nullable String removed;

  /** The epoch that the directory was in when it was opened, or null if it was in no group. */
  private final @Nullable String openedInEpoch;

  private DataDirectory(Path root, DirectoryLock lock, NodeRecord record) {
    this.root = root;
    this.lock = lock;
    this.record = record;
    this.openedInEpoch = record.formed() == null ? null : record.formed().epochId();
  }

  /**
   * Creates or opens the directory, takes its lock and settles its identity: a new one when it is
   * empty or its log is gone.
   *
   * @throws StartupException when it is in use, belongs to another node or cluster, or was written
   *     by a newer version
   */
  public static DataDirectory open(Path root, String cluster, String name) {
    try {
      DurableFiles.createDirectories(root);
      DirectoryLock lock = DirectoryLock.acquire(root);
      try {
        if (Files.getFileStore(root).getUsableSpace() < NEEDED_BYTES) {
          Files.deleteIfExists(root.resolve("ballast")); // held back for this
        }
        return new DataDirectory(root, lock, settle(root, cluster, name)).prepared();
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
    } catch (IOException e) {
      throw new StartupException("data directory " + root + " is not usable: " + e, e);
    }
  }

  private static NodeRecord settle(Path root, String cluster, String name) throws IOException {
    Path file = root.resolve("node.json");
    if (!Files.exists(file)) {
      refuseOrphans(root);
      return create(root, cluster, name, null);
    }
    NodeRecord found = NodeRecord.parse(Files.readAllBytes(file), file);
    refuseOther(root, "cluster", "cluster", found.cluster(), cluster);
    refuseOther(root, "node", "node.name", found.name(), name);
    found = inGroups(root, reinstate(root, found));
    Optional<String> death = causeOfDeath(root, found);
    if (death.isEmpty()) {
      return found;
    }
    Path old = OldIdentities.of(root, found.nodeId());
    LOG.warn(
        "The identity {} ends: {}. A node without its log and votes must not vote again, so it goes"
            + " on as a new node that joins as a learner and catches up. What was there is kept in"
            + " {} until the next identity ends; delete it sooner when you do not need it.",
        found.nodeId(),
        death.get(),
        old);
    setAside(root, old);
    return create(root, cluster, name, found.nodeId());
  }

  /**
   * Takes back a log that an earlier version set aside as damaged, unless the identity that
   * replaced it has joined a cluster since. It may be the last copy.
   */
  private static NodeRecord reinstate(Path root, NodeRecord found) throws IOException {
    if (found.formed() != null || found.previous() == null) {
      return found;
    }
    Path old = OldIdentities.of(root, found.previous());
    Path file = old.resolve("node.json");
    if (!Files.exists(file)) {
      return found;
    }
    NodeRecord previous = NodeRecord.parse(Files.readAllBytes(file), file);
    GroupSpec group = previous.formed();
    if (group == null) {
      return found;
    }
    if (Files.exists(folder(old, group.groupId()).damaged())
        && !holdsData(root.resolve("groups"))) {
      DurableFiles.deleteTree(root.resolve("groups"));
      DurableFiles.rename(old.resolve("groups"), root.resolve("groups"));
    }
    if (!Files.exists(folder(root, group.groupId()).damaged())) {
      return found;
    }
    LOG.warn("Restoring the identity {} and its log from {}", previous.nodeId(), old);
    DurableFiles.moveIfPresent(old.resolve("members"), root.resolve("members"));
    DurableFiles.rename(file, root.resolve("node.json"));
    return previous;
  }

  /** As this version lays it out. */
  private static NodeRecord inGroups(Path root, NodeRecord found) throws IOException {
    NodeRecord record = found.withFormat(NodeRecord.FORMAT);
    if (!record.equals(found)) {
      DurableFiles.replace(root.resolve("node.json"), record.toJson());
    }
    GroupSpec formed = record.formed();
    if (formed != null && LegacyLayout.isIn(root)) {
      LegacyLayout.leave(root, folder(root, formed.groupId()));
    }
    return record;
  }

  private static NodeRecord create(
      Path root, String cluster, String name, @Nullable String previous) throws IOException {
    NodeRecord created = NodeRecord.create(cluster, name, previous);
    DurableFiles.replace(root.resolve("node.json"), created.toJson());
    LOG.info("New identity {} for {} of {} in {}", created.nodeId(), name, cluster, root);
    return created;
  }

  /**
   * A log whose node.json is gone belonged to some identity; nobody can say which, so nobody may
   * use it.
   */
  private static void refuseOrphans(Path root) throws IOException {
    for (String part : List.of("groups", "raft", "state")) {
      if (!isEmpty(root.resolve(part))) {
        throw new StartupException(
            "data directory "
                + root
                + " has "
                + part
                + "/ but no node.json: it is not known whose data this is;"
                + " restore node.json"
                + NodeRecord.OR_REJOIN);
      }
    }
  }

  private static void refuseOther(
      Path root, String what, String key, String found, String expected) {
    if (!found.equals(expected)) {
      throw StartupException.misconfigured(
          "data directory "
              + root
              + " belongs to "
              + what
              + " \""
              + found
              + "\", the configuration says \""
              + expected
              + "\"; correct "
              + key
              + " or node.data_dir");
    }
  }

  private static Optional<String> causeOfDeath(Path root, NodeRecord record) throws IOException {
    GroupSpec formed = record.formed();
    if (formed == null) {
      return Optional.empty();
    }
    GroupDirectory group = folder(root, formed.groupId());
    // Earlier versions marked a log to be discarded. It is now verified and repaired instead.
    DurableFiles.delete(group.damaged());
    return Files.exists(group.raftMeta()) || group.hasSegments()
        ? Optional.empty()
        : Optional.of("its Raft log is gone (no " + group.raftMeta() + ")");
  }

  /** node.json is overwritten last: a crash on the way finds the log gone and comes here again. */
  private static void setAside(Path root, Path old) throws IOException {
    DurableFiles.createDirectories(old);
    for (String part : PARTS) {
      DurableFiles.moveIfPresent(root.resolve(part), old.resolve(part));
    }
    DurableFiles.replace(old.resolve("node.json"), Files.readAllBytes(root.resolve("node.json")));
  }

  private DataDirectory prepared() throws IOException {
    if (Files.exists(root.resolve(REMOVED))) {
      removed = Files.readString(root.resolve(REMOVED)).strip();
    }
    if (formed().isEmpty()) {
      List<Path> folders = List.of(groups(), root.resolve("raft"), root.resolve("state"));
      if (folders.stream().anyMatch(DataDirectory::holdsData)) { // somebody put it there
        setAside(root, OldIdentities.of(root, nodeId()));
      }
      for (Path folder : folders) {
        DurableFiles.deleteTree(folder);
      }
    }
    DurableFiles.createDirectories(groups());
    OldIdentities.prune(root);
    // A killed process may have renamed node.json, with a promise, and not fsynced the directory.
    DurableFiles.sync(root);
    return this;
  }

  @Override
  public Path directory() {
    return root;
  }

  @Override
  public synchronized String nodeId() {
    return record.nodeId();
  }

  @Override
  public synchronized boolean rejoins() {
    return record.previous() != null;
  }

  @Override
  public synchronized Optional<GroupSpec> formed() {
    return Optional.ofNullable(record.formed());
  }

  @Override
  public synchronized boolean wasAmong(List<String> members) {
    Path file = members();
    try {
      if (Files.exists(file)) {
        return Files.readAllLines(file).equals(members);
      }
    } catch (IOException e) {
      throw new StartupException(file + " cannot be read: " + e, e);
    }
    // Of a version that did not write it: the group itself says whom it was entered with.
    GroupSpec formed = record.formed();
    String own = record.name();
    return formed != null
        && members.stream()
            .allMatch(
                member ->
                    member.equals(own)
                        || formed.peers().stream()
                            .anyMatch(peer -> member.equals(peer.name() + "=" + peer.grpc())));
  }

  @Override
  public Optional<String> removed() {
    return Optional.ofNullable(removed);
  }

  @Override
  public synchronized void markRemoved(String reason) {
    removed = reason;
    write(root.resolve(REMOVED), reason + "\n");
  }

  /** Returns whether the node entered the group's epoch before this process started. */
  public boolean isResuming(GroupSpec group) {
    return group.epochId().equals(openedInEpoch);
  }

  /** Returns the reason that {@link #markHalted} recorded, unless an operator has cleared it. */
  public Optional<String> halted() throws IOException {
    Path file = root.resolve(HALTED);
    return Files.exists(file) ? Optional.of(Files.readString(file).strip()) : Optional.empty();
  }

  /**
   * Durably records that the node must not serve, also after a restart.
   *
   * @return the reason, followed by instructions for clearing the halt; unchanged if it could not
   *     be recorded, or if the node was removed from its cluster, which is permanent anyway
   */
  public String markHalted(String reason) {
    if (removed != null) {
      return reason;
    }
    Path file = root.resolve(HALTED);
    String recorded =
        "%s. This halt survives restarts; to clear it and keep the data, stop the node and delete %s"
            .formatted(reason, file);
    try {
      write(file, recorded + "\n");
      return recorded;
    } catch (UncheckedIOException e) {
      LOG.warn("The halt could not be recorded and will not survive a restart", e);
      return reason;
    }
  }

  /** Returns the file that exists from {@code on_promotion} until {@code on_demotion} has run. */
  public Path promotedMarker() {
    return root.resolve("promoted");
  }

  private static void write(Path file, String text) {
    try {
      DurableFiles.replace(file, text.getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write " + file, e);
    }
  }

  static void writeMembers(Path root, List<String> members) {
    write(
        root.resolve("members"), members.stream().map(member -> member + "\n").collect(joining()));
  }

  private Path members() {
    return root.resolve("members");
  }

  @Override
  public synchronized void settle(List<String> members) {
    if (!Files.exists(members()) || !wasAmong(members)) {
      writeMembers(root, members);
    }
  }

  @Override
  public synchronized void enter(GroupSpec group) {
    GroupSpec formed = record.formed();
    if (formed != null && !formed.groupId().equals(group.groupId())) {
      throw new IllegalStateException(
          "node "
              + record.nodeId()
              + " is in group "
              + formed.groupId()
              + " and was to enter "
              + group.groupId());
    }
    if (group.peer(record.nodeId()).isEmpty()) {
      throw new IllegalArgumentException(
          "group " + group.groupId() + " does not list node " + record.nodeId());
    }
    if (formed == null) {
      begin(folder(group.groupId()));
    }
    write(record.withFormed(group));
  }

  /** With a log that has nothing in it, and a vote that was never given. */
  static void begin(GroupDirectory folder) {
    try {
      DurableFiles.createDirectories(folder.log());
      DurableFiles.replace(folder.raftMeta(), NEVER_VOTED);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot make " + folder.root(), e);
    }
  }

  /** The take-over that this node has promised itself to last; at least its group's epoch. */
  public synchronized Optional<Ballot> promised() {
    GroupSpec formed = record.formed();
    return formed == null
        ? Optional.empty()
        : Optional.of(record.promised() == null ? Ballot.of(formed) : record.promised());
  }

  /** Durable on return. From then on this node takes part in nothing lower. */
  public synchronized void promise(Ballot ballot) {
    write(record.withPromised(ballot));
  }

  /**
   * The node's cluster has gone on to a later epoch, and this node with it; durable on return. Its
   * log and state are still those of {@link #former}.
   */
  public synchronized void succeed(GroupSpec next) {
    GroupSpec former =
        former(root, record).orElseGet(() -> Objects.requireNonNull(record.formed()));
    write(record.withFormer(former).withFormed(next).withPromised(Ballot.of(next)));
  }

  @GuardedBy("this")
  private void write(NodeRecord next) {
    try {
      DurableFiles.replace(root.resolve("node.json"), next.toJson());
      record = next;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write node.json in " + root, e);
    }
  }

  /** The epoch whose log and state this node has, as long as they are not handed on. */
  public synchronized Optional<GroupSpec> former() {
    return former(root, record);
  }

  private static Optional<GroupSpec> former(Path root, NodeRecord record) {
    GroupSpec formed = record.formed();
    return Optional.ofNullable(record.former())
        .filter(former -> formed != null && isBefore(formed, folder(root, formed.groupId())));
  }

  /** Whoever hands the log on to an epoch writes its terms down last. */
  private static boolean isBefore(GroupSpec epoch, GroupDirectory folder) {
    Properties vote = new Properties();
    try (Reader file = Files.newBufferedReader(folder.raftMeta())) {
      vote.load(file);
      return TermHistory.epochOf(Long.parseLong(vote.getProperty("term"))) < epoch.epoch();
    } catch (IOException | NumberFormatException damaged) {
      return false; // whoever opens the log will say so
    }
  }

  /** Brings this node's own addresses in the recorded group up to date with its configuration. */
  public synchronized void refresh(PeerAddress self) {
    GroupSpec formed = record.formed();
    if (formed != null && !formed.withAddress(self).equals(formed)) {
      enter(formed.withAddress(self));
    }
  }

  /** Ratis' storage directory: each group has a folder in it that is named by its id. */
  public Path groups() {
    return root.resolve("groups");
  }

  public GroupDirectory folder(String groupId) {
    return folder(root, groupId);
  }

  /** Of the servers that rehearse a fail-over; nothing in it has to be kept. */
  public Path warmUp() {
    return root.resolve("warm-up");
  }

  /** Of the store's native library, which is made again when it is missing. */
  public Path nativeLibrary() {
    return root.resolve("native");
  }

  /** A file: space held back. */
  public Path ballast() {
    return root.resolve("ballast");
  }

  private static GroupDirectory folder(Path root, String groupId) {
    return new GroupDirectory(root.resolve("groups").resolve(groupId));
  }

  /** More than what {@link #enter} prepares, which has never voted. */
  private static boolean holdsData(Path folder) {
    if (!Files.isDirectory(folder)) {
      return false;
    }
    try (Stream<Path> files = Files.walk(folder)) {
      return files.anyMatch(file -> Files.isRegularFile(file) && !file.endsWith("raft-meta"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean isEmpty(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return true;
    }
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.findAny().isEmpty();
    }
  }

  @Override
  public void close() {
    try {
      lock.close();
    } catch (IOException e) {
      LOG.warn("Could not release the lock of {}", root, e);
    }
  }
}
