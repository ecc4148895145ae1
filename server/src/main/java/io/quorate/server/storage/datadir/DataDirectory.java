package io.quorate.server.storage.datadir;

import static java.util.stream.Collectors.joining;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.cluster.TermHistory;
import io.quorate.server.api.ExceptionMessages;
import io.quorate.server.api.StartupException;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.store.DiskSpace;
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
 * Manages a node's data directory: its lock, its layout and the node identity stored in it. The
 * identity is valid only as long as the directory keeps its Raft log. Thread-safe.
 */
public final class DataDirectory implements NodeIdentity, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

  /** The {@code raft-meta} content that Ratis writes for a new directory: term 0 and no vote. */
  private static final byte[] INITIAL_RAFT_META =
      "term=0\nvotedFor=\n".getBytes(StandardCharsets.ISO_8859_1);

  /** The name of the file that records why this node was removed from its cluster. */
  private static final String REMOVED = "REMOVED";

  /**
   * The name of the file that records why the node halted (stopped serving its data). The node
   * stays halted until an operator deletes the file.
   */
  private static final String HALTED = "HALTED";

  /**
   * The free space that a node needs in order to start. If less is available, the ballast file
   * (reserved space) is deleted.
   */
  private static final long MIN_STARTUP_BYTES = 1 << 20;

  /** The names of the files and directories that are moved aside when the node gets a new ID. */
  private static final List<String> IDENTITY_ENTRIES =
      List.of("groups", "members", REMOVED, HALTED);

  /**
   * The names that show that a node has used a directory. Other files do not, because operators
   * keep their own there, and the root of a file system has {@code lost+found}.
   */
  private static final List<String> DATA_ENTRIES =
      List.of("node.json", "groups", "mirror", "mirror-promotion", "rollback");

  private final Path root;
  private final DirectoryLock lock;

  /** Written under the monitor, which event loops must not take: it is held during fsyncs. */
  private volatile NodeIdentityRecord record;

  /** The reason why the cluster removed this node, or null if it is not known to be removed. */
  private volatile @Nullable String removalReason;

  /**
   * The epoch recorded in the directory at startup, or null if the node had not joined a cluster.
   */
  private final @Nullable String openedInEpoch;

  private DataDirectory(Path root, DirectoryLock lock, NodeIdentityRecord record) {
    this.root = root;
    this.lock = lock;
    this.record = record;
    this.openedInEpoch = record.group() == null ? null : record.group().epochId();
  }

  /**
   * Creates or opens the data directory, locks it and loads the node identity. Creates a new
   * identity if the directory is empty or its Raft log is missing.
   *
   * @throws StartupException if the directory is in use, belongs to another node or cluster, or has
   *     another format
   */
  public static DataDirectory open(Path root, String cluster, String name) {
    try {
      PrivateDirectory.create(root);
      PrivateDirectory.warning(root).ifPresent(LOG::warn);
      // Refuse another format before anything is written, even the lock file.
      checkFormat(root);
      DirectoryLock lock = DirectoryLock.acquire(root);
      try {
        if (DiskSpace.usable(root) < MIN_STARTUP_BYTES) {
          // The ballast file reserves space so that the node can still start on a full disk.
          Files.deleteIfExists(root.resolve("ballast"));
        }
        mark(root);
        return new DataDirectory(root, lock, loadOrCreateIdentity(root, cluster, name)).prepare();
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
    } catch (IOException e) {
      throw new StartupException(
          "data directory " + root + " is not usable: " + ExceptionMessages.of(e), e);
    }
  }

  /** Throws {@link StartupException} unless the directory is new or has a supported format. */
  static void checkFormat(Path root) throws IOException {
    // Look for data first, because a node that is starting writes the marker before its data.
    boolean hasData = DATA_ENTRIES.stream().anyMatch(name -> Files.exists(root.resolve(name)));
    Path marker = root.resolve(FormatMarker.NAME);
    if (Files.exists(marker)) {
      Optional<String> refusal =
          FormatMarker.DATA_DIRECTORY.refusal(root, Files.readAllBytes(marker));
      if (refusal.isPresent()) {
        throw new StartupException(refusal.get());
      }
    } else if (hasData) {
      throw new StartupException(FormatMarker.DATA_DIRECTORY.missing(root));
    }
  }

  /** Durably writes the marker unless it exists. This must precede all data. */
  static void mark(Path root) throws IOException {
    Path marker = root.resolve(FormatMarker.NAME);
    if (Files.notExists(marker)) {
      DurableFiles.replace(marker, FormatMarker.DATA_DIRECTORY.content());
    }
  }

  private static NodeIdentityRecord loadOrCreateIdentity(Path root, String cluster, String name)
      throws IOException {
    Path file = root.resolve("node.json");
    if (!Files.exists(file)) {
      rejectOrphanedData(root);
      return create(root, cluster, name, null);
    }
    NodeIdentityRecord stored = NodeIdentityRecord.parse(Files.readAllBytes(file), file);
    rejectMismatch(root, "cluster", "cluster", stored.cluster(), cluster);
    rejectMismatch(root, "node", "node.name", stored.name(), name);
    Optional<String> lossReason = identityLossReason(root, stored);
    if (lossReason.isEmpty()) {
      return stored;
    }
    Path old = FormerIdentityArchive.of(root, stored.nodeId());
    LOG.warn(
        "Retiring node identity {}: {}. A node that has lost its log and votes must not vote again,"
            + " so it rejoins as a learner with a new identity and catches up. The old data is kept"
            + " in {} until the next identity is retired; you may delete it earlier.",
        stored.nodeId(),
        lossReason.get(),
        old);
    moveAside(root, old);
    return create(root, cluster, name, stored.nodeId());
  }

  private static NodeIdentityRecord create(
      Path root, String cluster, String name, @Nullable String previous) throws IOException {
    NodeIdentityRecord created = NodeIdentityRecord.create(cluster, name, previous);
    DurableFiles.replace(root.resolve("node.json"), created.toJson());
    LOG.info(
        "New identity {} for node {} of cluster {} in {}", created.nodeId(), name, cluster, root);
    return created;
  }

  /**
   * Rejects a directory that has a log or state but no {@code node.json}. Such data is unsafe to
   * use because the node that wrote it is unknown.
   */
  private static void rejectOrphanedData(Path root) throws IOException {
    if (!isEmpty(root.resolve("groups"))) {
      throw new StartupException(
          "data directory "
              + root
              + " has groups/ but no node.json: the owner of this data is unknown;"
              + " restore node.json"
              + NodeIdentityRecord.REJOIN_ADVICE);
    }
  }

  private static void rejectMismatch(
      Path root, String kind, String key, String stored, String expected) {
    if (!stored.equals(expected)) {
      throw StartupException.misconfigured(
          "data directory "
              + root
              + " belongs to "
              + kind
              + " \""
              + stored
              + "\", but the configuration specifies \""
              + expected
              + "\"; correct "
              + key
              + " or node.data_dir");
    }
  }

  private static Optional<String> identityLossReason(Path root, NodeIdentityRecord record)
      throws IOException {
    GroupSpec entered = record.group();
    if (entered == null) {
      return Optional.empty();
    }
    GroupDirectory group = groupDirectory(root, entered.groupId());
    return Files.exists(group.raftMeta()) || group.hasSegments()
        ? Optional.empty()
        : Optional.of("its Raft log is missing (no " + group.raftMeta() + ")");
  }

  /**
   * Moves the data of the current node ID into the directory {@code old}. The caller overwrites
   * {@code node.json} only afterward, so that an interrupted move is repeated at the next startup.
   */
  private static void moveAside(Path root, Path old) throws IOException {
    DurableFiles.createDirectories(old);
    mark(old);
    for (String part : IDENTITY_ENTRIES) {
      DurableFiles.moveIfPresent(root.resolve(part), old.resolve(part));
    }
    DurableFiles.replace(old.resolve("node.json"), Files.readAllBytes(root.resolve("node.json")));
  }

  private DataDirectory prepare() throws IOException {
    if (Files.exists(root.resolve(REMOVED))) {
      removalReason = Files.readString(root.resolve(REMOVED)).strip();
    }
    if (enteredGroup().isEmpty()) {
      // This node has never joined a cluster, so an operator must have copied in any data found
      // here.
      if (holdsData(groups())) {
        moveAside(root, FormerIdentityArchive.of(root, nodeId()));
      }
      DurableFiles.deleteTree(groups());
    }
    DurableFiles.createDirectories(groups());
    FormerIdentityArchive.prune(root);
    // A previous process may have been killed after replacing node.json but before fsyncing the
    // directory. Fsync now, because the file may record a Paxos-style promise that must survive a
    // power failure.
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
  public synchronized boolean isRejoining() {
    return record.previousId() != null;
  }

  @Override
  public Optional<GroupSpec> enteredGroup() {
    return Optional.ofNullable(record.group());
  }

  /** Returns the {@link #enteredGroup()} of a data directory that is not open and may not exist. */
  public static Optional<GroupSpec> readEnteredGroup(Path root) throws IOException {
    return readRecord(root).map(NodeIdentityRecord::group);
  }

  /** Returns whether a directory, which may not exist, has the data of a member or a mirror. */
  public static boolean hasClusterData(Path root) throws IOException {
    return !isEmpty(root.resolve("groups")) || !isEmpty(mirrorDirectory(root).root());
  }

  /** Returns the cluster name in a data directory that is not open and may not exist. */
  public static Optional<String> readClusterName(Path root) throws IOException {
    return readRecord(root).map(NodeIdentityRecord::cluster);
  }

  private static Optional<NodeIdentityRecord> readRecord(Path root) throws IOException {
    checkFormat(root);
    Path file = root.resolve("node.json");
    return Files.exists(file)
        ? Optional.of(NodeIdentityRecord.parse(Files.readAllBytes(file), file))
        : Optional.empty();
  }

  @Override
  public synchronized boolean matchesInitialMembers(List<String> members) {
    Path file = members();
    try {
      return Files.exists(file) && Files.readAllLines(file).equals(members);
    } catch (IOException e) {
      throw new StartupException("cannot read " + file + ": " + ExceptionMessages.of(e), e);
    }
  }

  @Override
  public Optional<String> removalReason() {
    return Optional.ofNullable(removalReason);
  }

  @Override
  public synchronized void markRemoved(String reason) {
    removalReason = reason;
    write(root.resolve(REMOVED), reason + "\n");
  }

  /**
   * Returns whether the node was already in the given group's epoch before this process started.
   */
  public boolean isResuming(GroupSpec group) {
    return group.epochId().equals(openedInEpoch);
  }

  /**
   * Returns the reason recorded by {@link #markHalted}, or empty if the node has not halted or an
   * operator has cleared the halt.
   */
  public Optional<String> haltReason() throws IOException {
    Path file = root.resolve(HALTED);
    return Files.exists(file) ? Optional.of(Files.readString(file).strip()) : Optional.empty();
  }

  /**
   * Durably records that the node has halted, so that it does not serve requests even after a
   * restart.
   *
   * @return the reason, followed by instructions for clearing the halt. The instructions are
   *     omitted if the halt could not be recorded or the node was permanently removed from its
   *     cluster
   */
  public String markHalted(String reason) {
    if (removalReason != null) {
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

  /**
   * Returns the marker file that is created when the {@code on_promotion} hook runs and deleted
   * once the {@code on_demotion} hook has run.
   */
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
  public synchronized void recordInitialMembers(List<String> members) {
    if (!matchesInitialMembers(members)) {
      writeMembers(root, members);
    }
  }

  @Override
  public synchronized void enter(GroupSpec group) {
    GroupSpec entered = record.group();
    if (entered != null && !entered.groupId().equals(group.groupId())) {
      throw new IllegalStateException(
          "node "
              + record.nodeId()
              + " is in group "
              + entered.groupId()
              + " and cannot enter group "
              + group.groupId());
    }
    if (group.peer(record.nodeId()).isEmpty()) {
      throw new IllegalArgumentException(
          "group " + group.groupId() + " does not list node " + record.nodeId());
    }
    if (entered == null) {
      initializeLog(groupDirectory(group.groupId()));
    }
    write(record.withGroup(group));
  }

  /** Creates an empty Raft log directory for a group, with term 0 and no vote. */
  static void initializeLog(GroupDirectory directory) {
    try {
      DurableFiles.createDirectories(directory.log());
      DurableFiles.replace(directory.raftMeta(), INITIAL_RAFT_META);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create " + directory.root(), e);
    }
  }

  /**
   * Returns the highest ballot that this node has promised in a Paxos-style promotion of a new
   * primary. The result is never lower than the ballot that started the current epoch. Returns
   * empty if the node has not joined a cluster.
   */
  public synchronized Optional<Ballot> promisedBallot() {
    GroupSpec entered = record.group();
    return entered == null
        ? Optional.empty()
        : Optional.of(record.promised() == null ? Ballot.of(entered) : record.promised());
  }

  /**
   * Durably records a Paxos-style promise for the promotion of a new primary. From now on, the node
   * must reject promotions with lower ballots.
   */
  public synchronized void promise(Ballot ballot) {
    write(record.withPromised(ballot));
  }

  /**
   * Durably records that this node has entered a later epoch (the tenure of a new primary). Until
   * they are migrated, the Raft log and the data still belong to the epoch returned by {@link
   * #formerGroup}.
   */
  public synchronized void enterEpoch(GroupSpec next) {
    GroupSpec former =
        formerGroup(root, record).orElseGet(() -> Objects.requireNonNull(record.group()));
    write(record.withPreviousGroup(former).withGroup(next).withPromised(Ballot.of(next)));
  }

  @GuardedBy("this")
  private void write(NodeIdentityRecord next) {
    try {
      DurableFiles.replace(root.resolve("node.json"), next.toJson());
      record = next;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write node.json in " + root, e);
    }
  }

  /**
   * Returns the Raft group of the previous epoch (the tenure of the previous primary) if the local
   * log and data have not been migrated to the current epoch yet. Otherwise, returns empty.
   */
  public synchronized Optional<GroupSpec> formerGroup() {
    return formerGroup(root, record);
  }

  private static Optional<GroupSpec> formerGroup(Path root, NodeIdentityRecord record) {
    GroupSpec entered = record.group();
    return Optional.ofNullable(record.previousGroup())
        .filter(former ->
            entered != null && logPrecedesEpoch(entered, groupDirectory(root, entered.groupId())));
  }

  /**
   * Returns whether the Raft log still has to be migrated to the given epoch (the tenure of a new
   * primary). The migration updates the term in {@code raft-meta} last, so an older term means that
   * it has not finished.
   */
  private static boolean logPrecedesEpoch(GroupSpec epoch, GroupDirectory directory) {
    Properties vote = new Properties();
    try (Reader file = Files.newBufferedReader(directory.raftMeta())) {
      vote.load(file);
      return TermHistory.epochOf(Long.parseLong(vote.getProperty("term"))) < epoch.epoch();
    } catch (IOException | NumberFormatException e) {
      // The error can be ignored here, because it is reported later, when the Raft log is opened.
      return false;
    }
  }

  /**
   * Updates this node's addresses in the member list in {@code node.json} to match the current
   * configuration.
   */
  public synchronized void updateOwnAddress(PeerAddress self) {
    GroupSpec entered = record.group();
    if (entered != null && !entered.withAddress(self).equals(entered)) {
      enter(entered.withAddress(self));
    }
  }

  /** Returns {@link GroupDirectory#authPolicy}, or empty if the node has not joined a cluster. */
  public Optional<Path> authPolicyFile() {
    return enteredGroup().map(group -> groupDirectory(group.groupId()).authPolicy());
  }

  /** Returns whether a vector index is on disk. The launcher script tests for the same files. */
  public boolean hasVectorIndex() {
    var data =
        enteredGroup().map(group -> groupDirectory(group.groupId())).orElse(mirrorDirectory());
    String[] indexes = data.root().resolve("vectors").toFile().list();
    return indexes != null && indexes.length > 0;
  }

  /** Returns the directory in which a mirror keeps its data, in the layout of a group. */
  public GroupDirectory mirrorDirectory() {
    return mirrorDirectory(root);
  }

  /** Returns the {@link #mirrorDirectory()} of a data directory that is not open. */
  public static GroupDirectory mirrorDirectory(Path root) {
    return new GroupDirectory(root.resolve("mirror"));
  }

  /** Returns the file that a mirror creates before it stores any data. */
  public Path mirrorRecord() {
    return mirrorDirectory().root().resolve("mirror.json");
  }

  /** Throws {@link StartupException} if a mirror is about to start on a member's data. */
  public void requireNoMemberData() {
    if (enteredGroup().isPresent()) {
      throw StartupException.misconfigured(
          "data directory %s belongs to a member of the cluster, but this node is configured as a mirror; remove the mirror settings, or give the mirror an empty node.data_dir"
              .formatted(root));
    }
  }

  /** Throws {@link StartupException} if a member is about to start on a mirror's data. */
  public void requireNoMirrorData() {
    if (enteredGroup().isEmpty() && Files.exists(mirrorRecord())) {
      throw StartupException.misconfigured(
          "data directory %s belongs to a mirror, but neither mirror.upstreams nor mirror.repository is set; restore that setting, or give the member an empty node.data_dir. To make a new cluster from a mirror, run `quorate recover from-mirror`"
              .formatted(root));
    }
  }

  /** Returns the Ratis storage directory, which has one subdirectory per group ID. */
  public Path groups() {
    return root.resolve("groups");
  }

  public GroupDirectory groupDirectory(String groupId) {
    return groupDirectory(root, groupId);
  }

  /**
   * Returns the scratch directory for the failover that is simulated after startup to warm up the
   * JVM.
   */
  public Path warmUpDirectory() {
    return root.resolve("warm-up");
  }

  /** Returns the directory into which the RocksDB native library is extracted from its jar. */
  public Path nativeLibrary() {
    return root.resolve("native");
  }

  /** Returns the {@link #groupDirectory(String)} of a data directory that is not open. */
  public static GroupDirectory groupDirectory(Path root, String groupId) {
    return new GroupDirectory(root.resolve("groups").resolve(groupId));
  }

  /**
   * Returns whether the directory contains any file besides the {@code raft-meta} that {@link
   * #enter} creates.
   */
  private static boolean holdsData(Path directory) {
    if (!Files.isDirectory(directory)) {
      return false;
    }
    try (Stream<Path> files = Files.walk(directory)) {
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
