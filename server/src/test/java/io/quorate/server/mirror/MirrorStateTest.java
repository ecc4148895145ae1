package io.quorate.server.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.server.TestOperations;
import io.quorate.server.admission.FileDescriptorBudget;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.replication.rollback.RollbackStore;
import io.quorate.server.request.read.ConfirmedReadIndex;
import io.quorate.server.request.read.CursorLimits;
import io.quorate.server.request.read.ReadService;
import io.quorate.server.request.read.ReadSource;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.disk.DiskSpaceMonitor;
import io.quorate.store.Checkpoint;
import io.quorate.store.CorruptStateException;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class MirrorStateTest {
  private static final String GROUP = UUID.randomUUID().toString();
  private static final ReadRequest GET = get(Consistency.EVENTUAL);

  private final CloseableStack resources = new CloseableStack();
  @TempDir private Path directory;
  private Engine source;
  private MirrorState state;
  private ReadApi reads;

  @BeforeEach
  void open() throws IOException {
    var settings =
        Map.of(
            "mirror.upstreams",
            "127.0.0.1:1",
            "node.data_dir",
            directory.resolve("data").toString(),
            "preset",
            "ci",
            "disk.ballast_bytes",
            "0");
    NodeConfig config = NodeConfig.load(null, Map.of(), settings);
    var data = resources.add(DataDirectory.open(config.dataDir(), "quorate", "m1"));
    state =
        resources.add(
            new MirrorState(
                config,
                data,
                resources.add(DiskSpaceMonitor.start(config)),
                FileDescriptorBudget.create(),
                false));
    state.open();
    source = resources.add(Engine.open(directory.resolve("source"), StoreOptions.SMALL));
    var limits = new CursorLimits(1, Duration.ofMinutes(1));
    reads =
        new MirrorReads(
            state,
            resources.add(
                new ReadService(
                    new LocalReads(),
                    state.local(),
                    "m1",
                    limits,
                    state::onCorruption,
                    Runnable::run,
                    System::nanoTime)));
  }

  @AfterEach
  void close() {
    resources.close();
  }

  private record LocalReads() implements ReadSource {
    @Override
    public String groupId() {
      return GROUP;
    }

    @Override
    public String nodeId() {
      return GROUP;
    }

    @Override
    public void describe(ResponseHeader.Builder header) {}

    @Override
    public CompletableFuture<ConfirmedReadIndex> readIndex(Consistency level, Deadline deadline) {
      return CompletableFuture.failedFuture(RequestException.refused("no leader"));
    }
  }

  private void put(long term, long index, String key) {
    var put = TestOperations.put(Bytes.utf8(key), Bytes.utf8("v" + index));
    var _ = source.apply(term, index, new Entry(index, index, List.of(ProposedCommand.of(put))));
  }

  private Checkpoint snapshot(long index) {
    put(1, index, "key");
    return source.checkpoint(directory.resolve("snapshot-" + index));
  }

  private static ReadRequest get(Consistency level) {
    var request = ReadRequest.newBuilder();
    request.getOptionsBuilder().setConsistency(level);
    request.getGetBuilder().setKey(ByteString.copyFromUtf8("key"));
    return request.build();
  }

  private static RequestContext context() {
    return RequestContext.internal(Duration.ofSeconds(30));
  }

  private static String value(CompletableFuture<ReadReply> reply) {
    return reply.join().getGet().getKv().getValue().toStringUtf8();
  }

  @Test
  void readsThatArriveWhileTheDataIsReplacedSeeTheNewData() throws IOException {
    assertThrows(CompletionException.class, () -> value(reads.read(GET, context())));
    state.replace(GROUP, snapshot(1), () -> {});
    var during = new ArrayList<CompletableFuture<ReadReply>>();
    state.replace(
        GROUP,
        snapshot(2),
        () -> {
          during.add(reads.read(GET, context()));
          during.addAll(reads.readAll(List.of(GET, GET), context(), Runnable::run));
        });
    assertEquals(List.of("v2", "v2", "v2"), during.stream().map(MirrorStateTest::value).toList());
  }

  @Test
  void loadsTheHeaderTableAfterAFullSync() throws IOException {
    var put = TestOperations.put(Bytes.utf8("key"), Bytes.wrap(new byte[200]));
    var entry = new Entry(1, 1, List.of(ProposedCommand.of(put)));
    var _ = source.apply(1, 1, entry);
    state.replace(GROUP, source.checkpoint(directory.resolve("snapshot")), () -> {});

    Engine mirror = state.local().query(engine -> engine).orElseThrow();
    Awaitility.await().until(() -> mirror.headerStats().complete());
    assertEquals(1, mirror.countKeys());
    assertEquals(source.apply(1, 2, entry), mirror.apply(1, 2, entry));
    assertEquals(source.digest(), mirror.digest());
    try (StateView view = mirror.view()) {
      assertEquals(List.of(), view.scrub().differingBuckets());
    }
  }

  @Test
  void aSnapshotThatIsDamagedOrOfAnotherClusterChangesNothing() throws IOException {
    state.replace(GROUP, snapshot(1), () -> {});
    Checkpoint next = snapshot(2);
    assertThrows(RequestException.class, () -> state.replace("other", next, () -> {}));
    Files.delete(next.directory().resolve(next.files().getFirst().name()));
    assertThrows(CorruptStateException.class, () -> state.replace(GROUP, next, () -> {}));
    assertEquals("v1", value(reads.read(GET, context())));
  }

  @Test
  void aConfirmationDoesNotCoverTheSameIndexInAnEarlierTerm() throws IOException {
    state.replace(GROUP, snapshot(1), () -> {});
    state.confirm(new ConfirmedReadIndex(2, 1, System.nanoTime(), false));
    assertNull(state.confirmation());
  }

  @Test
  void onlyReadsWithoutOptionsDefaultToEventual() throws IOException {
    state.replace(GROUP, snapshot(1), () -> {});
    var api = new MirrorReads.EventualByDefault(reads);
    assertEquals("v1", value(api.read(GET.toBuilder().clearOptions().build(), context())));
    ReadRequest explicit = get(Consistency.LINEARIZABLE);
    assertThrows(CompletionException.class, () -> value(api.read(explicit, context())));
  }

  @Test
  void discardedWritesOfSeveralTermsAreSaved() throws IOException {
    put(1, 1, "kept");
    put(1, 2, "a");
    put(2, 3, "b");
    put(3, 4, "c");
    var rollbacks = new RollbackStore(directory.resolve("rollback"), "m1");
    try (StateView view = source.view()) {
      assertEquals(3, rollbacks.addApplied(view, 1, 2).orElseThrow().getKeys());
    }
    assertEquals(1, rollbacks.list().getRollbacksCount());
  }
}
