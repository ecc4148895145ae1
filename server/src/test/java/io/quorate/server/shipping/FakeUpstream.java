package io.quorate.server.shipping;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.ProposedCommand;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.proto.internal.v1.ShippedEntry;
import io.quorate.proto.internal.v1.TailReadIndexReply;
import io.quorate.proto.internal.v1.UpstreamInfo;
import io.quorate.proto.internal.v1.UpstreamNode;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Consistency;
import io.quorate.server.TestOperations;
import io.quorate.server.api.Deadline;
import io.quorate.server.raft.RetainedLog;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;

/** An upstream with a real engine and a log in memory. Its first entry has index 0. */
final class FakeUpstream implements Upstream, AutoCloseable {
  final Engine engine;
  final LocalState state = new LocalState(Runnable::run);
  final ConcurrentSkipListMap<Long, ShippedEntry> entries = new ConcurrentSkipListMap<>();
  final AtomicInteger reads = new AtomicInteger();
  volatile CompletableFuture<TailReadIndexReply> readIndex = new CompletableFuture<>();
  volatile List<String> path = List.of("n1");
  volatile Optional<String> refusal = Optional.empty();

  FakeUpstream(Path directory) {
    engine = Engine.open(directory, StoreOptions.SMALL);
    state.onOpened(engine);
  }

  /** Logs and applies a put. */
  void put(long term, String value) {
    long index = engine.applied().index() + 1;
    var put = TestOperations.put(Bytes.utf8("key-" + index), Bytes.utf8(value));
    var entry = new Entry(index + 1, index + 1, List.of(ProposedCommand.of(put)));
    entries.put(
        index,
        ShippedEntry.newBuilder()
            .setTerm(term)
            .setData(ByteString.copyFrom(EntryCodec.encode(entry)))
            .build());
    var _ = engine.apply(term, index, entry);
    state.applied(engine.applied());
  }

  /** Logs and applies one of Raft's own entries. */
  void advance(long term) {
    long index = engine.applied().index() + 1;
    entries.put(index, ShippedEntry.newBuilder().setTerm(term).build());
    engine.advance(term, index);
    state.applied(engine.applied());
  }

  LogCursor cursor(TermIndex position) {
    return new LogCursor(state, log(), position);
  }

  @Override
  public LocalState state() {
    return state;
  }

  @Override
  public RetainedLog log() {
    return index -> {
      reads.incrementAndGet();
      return Optional.ofNullable(entries.get(index));
    };
  }

  @Override
  public UpstreamInfo info() {
    var info = UpstreamInfo.newBuilder().setCluster("shop").setGroupId("group");
    path.forEach(name -> info.addPath(UpstreamNode.newBuilder().setNodeId(name).setName(name)));
    return info.build();
  }

  @Override
  public Optional<String> refusal() {
    return refusal;
  }

  @Override
  public CompletableFuture<TailReadIndexReply> readIndex(Consistency level, Deadline deadline) {
    return readIndex;
  }

  @Override
  public CompletableFuture<ClusterStatus> clusterStatus(Deadline deadline) {
    return CompletableFuture.completedFuture(ClusterStatus.getDefaultInstance());
  }

  @Override
  public void close() {
    engine.close();
  }
}
