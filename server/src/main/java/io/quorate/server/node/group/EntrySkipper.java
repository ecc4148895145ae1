package io.quorate.server.node.group;

import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.ProposedCommand;
import io.quorate.command.TermIndex;
import io.quorate.command.UnknownEntryVersionException;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.ratis.RaftMemberSupervisor;
import io.quorate.server.ratis.log.LogSegmentFile;
import io.quorate.server.ratis.log.OfflineLogEditor;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.store.CorruptStateException;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Removes the commands of a log entry that cannot be applied from the log of a stopped member. The
 * entry keeps its term and index, so mirrors, the archive and new members need no special case.
 *
 * <p>Every decision comes from applying the entry to a copy of the state, so no member removes a
 * command that it can apply. Unless the failure depends on memory, all remove the same ones. See
 * docs/development/design/storage.md. Not thread-safe.
 */
public final class EntrySkipper implements AutoCloseable {
  /**
   * The change to one entry.
   *
   * @param failure the exception with which the entry fails
   * @param removed the commands to remove, or none if the entry cannot even be decoded
   * @param losesWrites whether one of the commands may have been acknowledged
   * @param nextFailure a later entry that also fails, if any
   */
  public record Plan(
      TermIndex position,
      String failure,
      List<ProposedCommand> removed,
      Entry replacement,
      boolean losesWrites,
      @Nullable TermIndex nextFailure) {}

  /** Why an entry failed, and whether its leader could nevertheless have replied to clients. */
  private record Failure(TermIndex position, Throwable cause, boolean mayHaveReplied) {}

  private final DataDirectory directory;
  private final GroupDirectory group;
  private final Path scratch;
  private final long index;

  /** The entry at the index, once it has been read from the log. */
  private TermIndex position = TermIndex.NONE;

  private byte[] original = new byte[0];

  /**
   * Locks a member's data directory, in order to skip the entry at an index.
   *
   * @throws io.quorate.server.api.StartupException if the node is running
   */
  public EntrySkipper(NodeConfig config, long index) throws IOException {
    Path root = config.dataDir();
    GroupSpec spec =
        DataDirectory.readEnteredGroup(root)
            .orElseThrow(() -> RequestException.refused(root + " is not a member's directory"));
    this.directory = DataDirectory.open(root, config.cluster(), config.nodeName());
    this.group = directory.groupDirectory(spec.groupId());
    this.scratch = group.root().resolve("skip-trial");
    this.index = index;
  }

  /**
   * Determines which commands must be removed, without changing the node's data.
   *
   * @return the plan, or null if this node needs no change
   * @throws RequestException {@code REFUSED} if the entry must not be skipped, or {@code
   *     DATA_CORRUPT} if the node's data is damaged
   */
  public @Nullable Plan plan() throws IOException {
    if (!copyStateBeforeEntry()) {
      return null;
    }
    Failure failure = attempt(original, index);
    if (failure == null) {
      refuseUnlessSkipped("applies without an error");
      return null;
    }
    Entry entry = decodeOriginal();
    // A witness has applied the commands that are not about data, and tentative puts may have been
    // acknowledged. They are removed only if the entry fails even without all other commands.
    Predicate<ProposedCommand> isTentative = it -> entry.tentative() && it.isPlainPut();
    Predicate<ProposedCommand> isKept = isTentative.or(it -> !it.command().isDataCommand());
    for (Predicate<ProposedCommand> keep : List.of(isKept, _ -> false)) {
      Entry replacement = entry.filter(keep);
      Failure next = attempt(EntryCodec.encode(replacement), Long.MAX_VALUE);
      if (next == null || next.position.index() > index) {
        var removed = entry.commands().stream().filter(keep.negate()).toList();
        return new Plan(
            position,
            failure.cause.toString(),
            removed,
            replacement,
            failure.mayHaveReplied || removed.isEmpty() || removed.stream().anyMatch(isTentative),
            next == null ? null : next.position);
      }
    }
    throw RequestException.refused(
        "entry %d fails even without its commands, so skipping it would not help: %s"
            .formatted(index, failure.cause));
  }

  /** Verifies a copy of the state, and replays the log on it. Returns whether the entry is next. */
  private boolean copyStateBeforeEntry() throws IOException {
    var state = new StateDirectory(group.state());
    String unusable = state.unusableReason().orElse(null);
    if (unusable != null) {
      throw RequestException.corrupt("this node has halted for another reason: " + unusable);
    }
    StateMachineRecovery.loadLibrary(directory);
    DurableFiles.deleteTree(scratch);
    state.copyTo(scratch.resolve("before"));
    try (Engine engine = Engine.open(scratch.resolve("before"), StoreOptions.DEFAULT)) {
      verify(engine);
      long applied = engine.applied().index();
      if (applied >= index) {
        position = new TermIndex(engine.termAt(index), index);
        refuseUnlessSkipped("has been applied");
        return false;
      }
      List<LogSegmentFile> segments = LogSegmentFile.scan(group.log());
      if (segments.isEmpty() || segments.getFirst().start() > applied + 1) {
        throw RequestException.refused("this node's log does not continue its state");
      }
      Failure earlier = replay(engine, index - 1);
      if (earlier != null) {
        throw RequestException.refused(
            "the first entry that fails is %d; repeat the command with that index. Cause: %s"
                .formatted(earlier.position.index(), earlier.cause));
      }
      engine.flush();
    } catch (CorruptStateException e) {
      throw RequestException.corrupt("this node's data is damaged: " + e.getMessage());
    }
    OfflineLogEditor.forEachEncoded(
        group.log(),
        index - 1,
        (at, encoded) -> {
          if (at.index() == index) {
            position = at;
            original = encoded;
          }
        });
    return position.index() == index;
  }

  private static void verify(Engine engine) {
    engine.verifyChecksums();
    try (StateView view = engine.view()) {
      if (!view.scrub().isClean()) {
        throw new CorruptStateException("its records do not match their digest");
      }
    }
  }

  /** Refuses an entry that does not fail, unless it was skipped already or this is a witness. */
  private void refuseUnlessSkipped(String finding) throws IOException {
    if (!group.isWitness(false) && Files.notExists(savedEntry())) {
      throw RequestException.refused(
          "the entry at %s %s on this node, so its writes may have been acknowledged; do not skip it on any node"
              .formatted(position, finding));
    }
  }

  private Entry decodeOriginal() {
    try {
      return EntryCodec.decode(original);
    } catch (UnknownEntryVersionException e) {
      throw RequestException.refused(String.valueOf(e.getMessage()));
    } catch (InvalidCommandException e) {
      // The leader does not decode its own entries, so it may have applied and acknowledged this.
      return new Entry(1, 0, 0, List.of(), false, 0);
    }
  }

  /** Applies a form of the entry, and the log up to an index, to another copy of the state. */
  private @Nullable Failure attempt(byte[] encoded, long lastIndex) throws IOException {
    Path trial = scratch.resolve("trial");
    DurableFiles.deleteTree(trial);
    new StateDirectory(scratch.resolve("before")).copyTo(trial);
    try (Engine engine = Engine.open(trial, StoreOptions.DEFAULT)) {
      Failure failure = apply(engine, position, encoded, group.isWitness(false));
      return failure != null ? failure : replay(engine, lastIndex);
    }
  }

  private @Nullable Failure replay(Engine engine, long lastIndex) throws IOException {
    boolean witness = group.isWitness(false);
    var failure = new AtomicReference<@Nullable Failure>();
    OfflineLogEditor.forEachEncoded(
        group.log(),
        engine.applied().index(),
        (at, encoded) -> {
          if (failure.get() == null && at.index() <= lastIndex) {
            failure.set(apply(engine, at, encoded, witness));
          }
        });
    return failure.get();
  }

  private static @Nullable Failure apply(
      Engine engine, TermIndex at, byte[] encoded, boolean witness) {
    var reported = new AtomicBoolean();
    try {
      Entry entry = EntryCodec.decode(encoded);
      var _ =
          engine.apply(
              at.term(),
              at.index(),
              witness ? entry.withoutData() : entry,
              _ -> reported.set(true));
      return null;
    } catch (RuntimeException | Error e) {
      if (!RaftMemberSupervisor.isCausedByEntry(e)) {
        throw e;
      }
      // The leader may have had more heap or stack than this process.
      return new Failure(at, e, reported.get() || e instanceof VirtualMachineError);
    }
  }

  /** Saves the original entry, replaces it in the log, and returns the file with the original. */
  public Path skip(Plan plan) throws IOException {
    DurableFiles.replace(savedEntry(), original);
    OfflineLogEditor.replace(group.log(), index, EntryCodec.encode(plan.replacement));
    return savedEntry();
  }

  private Path savedEntry() {
    return group.root().resolve("skipped-entry-%d-%d".formatted(position.term(), index));
  }

  @Override
  public void close() throws IOException {
    try (directory) {
      DurableFiles.deleteTree(scratch);
    }
  }
}
