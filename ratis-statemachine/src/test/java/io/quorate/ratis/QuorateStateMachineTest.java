package io.quorate.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.ProposedCommand;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class QuorateStateMachineTest {
  @TempDir Path directory;

  /**
   * The state machine must stop by itself after a failed entry, because Ratis would silently skip
   * that entry and apply the next one.
   */
  @Test
  void stopsApplyingAfterAnEntryFails() throws IOException {
    var host = new Host();
    var machine = new QuorateStateMachine(host);
    machine.getLifeCycle().startAndTransition(machine::openEngine);
    var engine = Objects.requireNonNull(host.opened);

    apply(machine, 1, new Entry(0, 0, List.of(ProposedCommand.of(new Command.Noop()))));
    assertEquals(new TermIndex(1, 1), engine.applied());
    apply(machine, 2, null);
    apply(machine, 3, new Entry(0, 0, List.of(ProposedCommand.of(new Command.Noop()))));
    machine.notifyTermIndexUpdated(1, 4);

    assertEquals(List.of(new TermIndex(1, 2)), host.failed);
    assertEquals(new TermIndex(1, 1), engine.applied());
    assertEquals(1, machine.getLastAppliedTermIndex().getIndex());
    machine.close();
  }

  /** Otherwise the log could be purged of a configuration that is stored nowhere else. */
  @Test
  void doesNotPassAConfigurationThatCannotBeStored() throws IOException {
    var host = new Host();
    var machine = new QuorateStateMachine(host);
    machine.getLifeCycle().startAndTransition(machine::openEngine);

    machine.notifyTermIndexUpdated(1, 1);
    Objects.requireNonNull(host.opened).close();
    machine.notifyConfigurationChanged(1, 2, RaftConfigurationProto.getDefaultInstance());
    machine.notifyTermIndexUpdated(1, 2);

    assertEquals(List.of(new TermIndex(1, 2)), host.failed);
    assertEquals(new TermIndex(1, 1), Objects.requireNonNull(host.opened).applied());
    machine.close();
  }

  /**
   * Applies an entry as a follower.
   *
   * @param entry the entry, or null to apply bytes that cannot be decoded
   */
  private static void apply(QuorateStateMachine machine, long index, @Nullable Entry entry) {
    var data = entry == null ? ByteString.EMPTY : RatisBytes.wrap(EntryCodec.encode(entry));
    var logged =
        LogEntryProto.newBuilder()
            .setTerm(1)
            .setIndex(index)
            .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder().setLogData(data))
            .build();
    machine.applyTransaction(machine.startTransaction(logged, RaftPeerRole.FOLLOWER)).join();
  }

  private final class Host implements StateMachineHost {
    final List<TermIndex> failed = new ArrayList<>();
    @Nullable Engine opened;

    @Override
    public Engine open() {

      var engine = Engine.open(directory.resolve("state"), StoreOptions.SMALL);
      opened = engine;
      return engine;
    }

    @Override
    public void close(Engine engine) {
      engine.close();
    }

    @Override
    public CompletableFuture<?> fetchSnapshot(long firstIndex) {
      throw new AssertionError("unexpected snapshot fetch");
    }

    @Override
    public void applied(TermIndex position, long nanos) {}

    @Override
    public void applyFailed(TermIndex position, Throwable cause) {
      failed.add(position);
    }

    @Override
    public void leaderChanged(String leader) {}

    @Override
    public void leaderReady() {}

    @Override
    public void notLeader() {}

    @Override
    public void configurationChanged() {}

    @Override
    public void logFailed(Throwable cause) {}

    @Override
    public void divisionClosed() {}
  }
}
