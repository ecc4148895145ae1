package io.quorate.server.request.watch;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.TextFormat;
import io.quorate.cluster.TermHistory;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.server.TestOperations;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.GroupIdCodec;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WatchApi.WatchStream;
import io.quorate.server.concurrent.ManualClock;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.request.read.ConfirmedReadIndex;
import io.quorate.server.request.read.CursorLimits;
import io.quorate.server.request.read.ReadService;
import io.quorate.server.request.read.ReadSource;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** A real engine with a {@link WatchManager}. The test applies log entries without Raft. */
public final class WatchedState implements AutoCloseable {
  public static final String GROUP = "7b0e1f0a-57a5-4c5e-9d6b-2f3a4b5c6d7e";

  public final WatchManager watches;
  final ManualClock clock = new ManualClock();
  final Engine engine;
  final LocalState state = new LocalState(Runnable::run);
  volatile String groupId = GROUP;
  volatile boolean hasLeader = true;

  final AtomicInteger readIndexes = new AtomicInteger();

  /** The node that gives the read indexes. */
  volatile WatchedState leader = this;

  /** Runs when the engine has evaluated an entry, before the node reports it as applied. */
  Runnable whileApplying = () -> {};

  // These fields describe the next entry.
  long term = 1;
  long timeMs = 1_000;
  long wallOffsetMs;

  private final ReadService reads;

  public WatchedState(Path directory, NodeConfig config, WatchManager.Tuning tuning) {
    engine = Engine.open(directory, StoreOptions.SMALL);
    engine.advance(1, 0);
    state.onOpened(engine);
    reads =
        new ReadService(
            new Source(),
            state,
            "n1",
            new CursorLimits(1, Duration.ofMinutes(1)),
            _ -> {},
            AsyncCalls.VIRTUAL_THREADS,
            clock);
    watches = new WatchManager(reads, state, "n1", config, tuning, clock);
  }

  /** Applies one entry, and returns the token of its position. */
  @CanIgnoreReturnValue
  public synchronized ConsistencyToken apply(List<? extends Command> commands) {
    timeMs++;
    var proposed = commands.stream().map(ProposedCommand::of).toList();
    long index = engine.applied().index() + 1;
    engine.apply(term, index, new Entry(timeMs, timeMs + wallOffsetMs, proposed));
    whileApplying.run();
    state.applied(engine.applied());
    return ConsistencyToken.newBuilder()
        .setGroup(GroupIdCodec.bytes(groupId))
        .setEpoch(TermHistory.epochOf(term))
        .setTerm(term)
        .setIndex(index)
        .setRevision(engine.revision())
        .build();
  }

  @CanIgnoreReturnValue
  ConsistencyToken apply(Command... commands) {
    return apply(List.of(commands));
  }

  /** Applies operations that are given in the protobuf text format. */
  @CanIgnoreReturnValue
  public ConsistencyToken write(String... operations) {
    return apply(
        Stream.of(operations)
            .map(text -> new ClientOperation(parse(text, Operation.class)))
            .toList());
  }

  @CanIgnoreReturnValue
  public ConsistencyToken put(String key, String value) {
    return apply(putOf(key, value));
  }

  static ClientOperation putOf(String key, String value) {
    return TestOperations.put(Bytes.utf8(key), Bytes.utf8(value));
  }

  void retain(long changes, long ageMs) {
    apply(new Command.Configure(changes, 1L << 30, ageMs, 60_000, 1_000, 1 << 20));
  }

  CompletableFuture<WatchStream> watch(WatchRequest request, Caller caller) {
    return watches.watch(
        request, new RequestContext(Deadline.after(Duration.ofSeconds(20)), caller));
  }

  /** Parses a message in the protobuf text format. */
  public static <T extends com.google.protobuf.Message> T parse(String text, Class<T> type) {
    try {
      return TextFormat.parse(text, type);
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(text, e);
    }
  }

  @Override
  public void close() {
    watches.close();
    reads.close();
    engine.close();
  }

  private final class Source implements ReadSource {
    @Override
    public String groupId() {
      return groupId;
    }

    @Override
    public String nodeId() {
      return "00000000-0000-0000-0000-000000000001";
    }

    @Override
    public void describe(ResponseHeader.Builder header) {}

    @Override
    public CompletableFuture<ConfirmedReadIndex> readIndex(Consistency level, Deadline deadline) {
      long now = clock.getAsLong();
      var applied = leader.state.applied();
      readIndexes.incrementAndGet();
      return hasLeader
          ? CompletableFuture.completedFuture(
              new ConfirmedReadIndex(applied.term(), applied.index(), now, false))
          : CompletableFuture.failedFuture(RequestException.unavailable("no leader"));
    }
  }
}
