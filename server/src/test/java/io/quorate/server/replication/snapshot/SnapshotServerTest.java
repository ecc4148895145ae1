package io.quorate.server.replication.snapshot;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.server.peer.ChunkStream;
import io.quorate.server.peer.Manifest;
import io.quorate.server.peer.ManifestFile;
import io.quorate.server.peer.SnapshotRequester;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which snapshots a node keeps on disk for others to download, and for how long. */
class SnapshotServerTest {
  private static final String GROUP = "group-1";

  @TempDir Path data;
  private final SampleState state = new SampleState(1);
  private final AtomicLong now = new AtomicLong();
  private final AtomicLong minimumIndex = new AtomicLong();
  private SnapshotServer.Origin opened = new SnapshotServer.Origin(state, () -> minimumIndex.get());
  private SnapshotServer server;

  @BeforeEach
  void start() throws IOException {
    server = newServer();
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private SnapshotServer newServer() throws IOException {
    return new SnapshotServer(
        data,
        group -> group.equals(GROUP) ? Optional.of(opened) : Optional.empty(),
        TransferConfig.DEFAULT,
        now::get);
  }

  private Optional<SnapshotServer.Origin> origin(String group, SnapshotFactory factory) {
    return group.equals(GROUP)
        ? Optional.of(new SnapshotServer.Origin(factory, minimumIndex::get))
        : Optional.empty();
  }

  private static SnapshotRequester member(String id) {
    return SnapshotRequester.member(id, false);
  }

  private long directories() throws IOException {
    try (Stream<Path> all = Files.list(data.resolve("snapshots"))) {
      return all.count();
    }
  }

  private static ErrorCode code(RequestException e) {
    return e.error().getCode();
  }

  @Test
  void reusesASnapshotWhileTheLogContinuesFromIt() throws IOException {
    Manifest first = server.open(GROUP, member("b"));
    minimumIndex.set(100);
    assertEquals(first, server.open(GROUP, member("b")));
    minimumIndex.set(101);
    Manifest second = server.open(GROUP, member("b"));
    assertNotEquals(first.id(), second.id());
    assertEquals(1, directories());
    RequestException e =
        assertThrows(RequestException.class, () -> server.read(first.id(), "CURRENT", 0));
    assertEquals(ErrorCode.NOT_FOUND, code(e));
  }

  /**
   * An old snapshot must not be reused after the Raft group is reopened, because entries in that
   * snapshot may have been rolled back.
   */
  @Test
  void createsANewSnapshotAfterTheGroupIsReopened() throws IOException {
    Manifest first = server.open(GROUP, member("b"));
    opened = new SnapshotServer.Origin(state, () -> minimumIndex.get());
    assertNotEquals(first.id(), server.open(GROUP, member("b")).id());
    assertEquals(1, directories());
  }

  @Test
  void rejectsAThirdTransferAsOverloaded() throws IOException {
    Manifest first = server.open(GROUP, member("b"));
    server.open(GROUP, member("c"));
    RequestException e =
        assertThrows(RequestException.class, () -> server.open(GROUP, member("d")));
    assertEquals(ErrorCode.OVERLOADED, code(e));
    assertTrue(e.error().getRetryAfterMs() > 0);
    server.close(first.id());
    server.open(GROUP, member("d"));
    assertEquals(2, directories());
  }

  @Test
  void aBackupDoesNotCountTowardTheMemberLimit() throws IOException {
    Manifest backup = server.open(GROUP, SnapshotRequester.newBackup());
    server.open(GROUP, member("b"));
    server.open(GROUP, member("c"));
    var next = SnapshotRequester.newBackup();
    assertEquals(
        ErrorCode.OVERLOADED,
        code(assertThrows(RequestException.class, () -> server.open(GROUP, next))));
    // After 30 idle seconds, the first backup counts as abandoned, so the next may start.
    now.addAndGet(Duration.ofSeconds(30).toNanos());
    assertNotEquals(backup.id(), server.open(GROUP, next).id());
    assertEquals(3, directories());
  }

  @Test
  void aMirrorThatRetriesWithoutReadingLosesItsSlot() throws IOException {
    var stuck = SnapshotRequester.mirror("stuck");
    Manifest first = server.open(GROUP, stuck);
    now.addAndGet(Duration.ofSeconds(30).toNanos());
    assertEquals(first, server.open(GROUP, stuck));
    assertNotEquals(first.id(), server.open(GROUP, SnapshotRequester.mirror("next")).id());
  }

  @Test
  void aMemberThatRetriesWithoutReadingDoesNotKeepItsSnapshot() throws IOException {
    server.open(GROUP, member("b"));
    now.addAndGet(Duration.ofMinutes(10).toNanos());
    server.open(GROUP, member("b"));
    server.expire();
    assertEquals(0, directories());
  }

  @Test
  void includesIndexesForMembersButNotForBackups() throws IOException {
    var index = new ManifestFile("vectors-7-_0.cfs", 1, 2);
    var factory =
        new SnapshotFactory() {
          @Override
          public Contents create(Path directory, SnapshotRequester member) throws IOException {
            return state.create(directory, member);
          }

          @Override
          public List<ManifestFile> addIndexes(Path directory, SnapshotRequester member) {
            return List.of(index);
          }
        };
    try (var other =
        new SnapshotServer(
            data.resolve("other"),
            group -> origin(group, factory),
            TransferConfig.DEFAULT,
            now::get)) {
      assertTrue(other.open(GROUP, member("b")).files().contains(index));
      assertFalse(other.open(GROUP, SnapshotRequester.newBackup()).files().contains(index));
    }
  }

  @Test
  void creatingABackupSnapshotDoesNotBlockMembers() throws Exception {
    var started = new CountDownLatch(1);
    var served = new CompletableFuture<Void>();
    SnapshotFactory slow =
        (directory, member) -> {
          if (member.kind() == SnapshotRequester.Kind.BACKUP) {
            started.countDown();
            var _ = served.join();
          }
          return state.create(directory, member);
        };
    try (var both =
            new SnapshotServer(
                data,
                group -> Optional.of(new SnapshotServer.Origin(slow, minimumIndex::get)),
                TransferConfig.DEFAULT);
        var threads = Executors.newSingleThreadExecutor()) {
      var backup = threads.submit(() -> both.open(GROUP, SnapshotRequester.newBackup()));
      started.await();
      assertTimeoutPreemptively(Duration.ofSeconds(20), () -> both.open(GROUP, member("b")));
      served.complete(null);
      backup.get();
      assertEquals(2, directories());
    }
  }

  @Test
  void rejectsAnUnknownGroup() {
    RequestException e =
        assertThrows(RequestException.class, () -> server.open("other", member("b")));
    assertEquals(ErrorCode.REFUSED, code(e));
    assertEquals(0, state.created.get());
  }

  @Test
  void deletesASnapshotTenMinutesAfterItsLastRead() throws IOException {
    Manifest manifest = server.open(GROUP, member("b"));
    Duration almost = Duration.ofMinutes(10).minusNanos(1);
    try (ChunkStream stream = server.read(manifest.id(), "000001.sst", 0)) {
      now.addAndGet(almost.toNanos());
      assertTrue(stream.next().isPresent());
    }
    now.addAndGet(almost.toNanos());
    server.expire();
    assertEquals(1, server.retainedCount());
    now.addAndGet(1);
    server.expire();
    assertEquals(0, server.retainedCount());
    assertEquals(0, directories());
  }

  @Test
  void deletesAnAbandonedSnapshotWithoutAnotherRequest() throws IOException {
    Duration timeout = Duration.ofMillis(100);
    var config =
        new TransferConfig(
            1024, 0, 2, timeout, 1, timeout, timeout, 0, TransferConfig.DEFAULT.memoryBytes());
    try (var expiring =
        new SnapshotServer(data, _ -> Optional.of(opened), config, System::nanoTime)) {
      expiring.open(GROUP, member("b"));
      await().until(() -> expiring.retainedCount() == 0);
    }
  }

  @Test
  void deletesLeftoverSnapshotsAtStartup() throws IOException {
    server.open(GROUP, member("b"));
    try (SnapshotServer next = newServer()) {
      assertEquals(0, directories());
      assertEquals(0, next.retainedCount());
    }
  }

  @Test
  void aFailedSnapshotLeavesNoFiles() throws IOException {
    try (SnapshotServer failing =
        new SnapshotServer(
            data,
            group ->
                origin(
                    group,
                    (directory, member) -> {
                      Files.createDirectories(directory);
                      Files.writeString(directory.resolve("half"), "x");
                      throw RequestException.unavailable("the state is being replaced");
                    }),
            TransferConfig.DEFAULT)) {
      assertThrows(RequestException.class, () -> failing.open(GROUP, member("b")));
      assertEquals(0, directories());
    }
  }

  @Test
  void createsNoSnapshotsAfterClose() throws IOException {
    server.open(GROUP, member("b"));
    server.close();
    assertEquals(0, directories());
    assertThrows(RequestException.class, () -> server.open(GROUP, member("b")));
  }

  @Test
  void anInterruptedStreamDoesNotCountAfterItIsClosed() throws IOException {
    Manifest manifest = server.open(GROUP, member("b"));
    for (int i = 0; i < 9; i++) {
      try (ChunkStream stream = server.read(manifest.id(), "000001.sst", 0)) {
        Thread.currentThread().interrupt();
        assertThrows(IOException.class, stream::next);
        assertTrue(Thread.interrupted());
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"000001.sst, 8", "CURRENT, 32"})
  void noMoreStreamsAreOpenThanTheMemoryAllows(String file, int limit) throws IOException {
    Manifest manifest = server.open(GROUP, member("b"));
    List<ChunkStream> open = new ArrayList<>();
    for (int i = 0; i < limit; i++) {
      open.add(server.read(manifest.id(), file, 0));
    }
    RequestException e =
        assertThrows(RequestException.class, () -> server.read(manifest.id(), file, 0));
    assertEquals(ErrorCode.OVERLOADED, code(e));
    open.getFirst().close();
    open.getFirst().close();
    open.add(server.read(manifest.id(), file, 0));
    assertThrows(RequestException.class, () -> server.read(manifest.id(), file, 0));
    open.forEach(ChunkStream::close);
  }

  @Test
  void usesSmallChunksUnderALowRateLimit() {
    TransferConfig slow =
        new TransferConfig(
            1 << 20, 64_000, 2, Duration.ZERO, 1, Duration.ZERO, Duration.ZERO, 0, 8 << 20);
    assertEquals(4, slow.streams());
    assertEquals(8_000, slow.sentChunkBytes());
    assertEquals(1 << 20, TransferConfig.DEFAULT.sentChunkBytes());
  }

  @Test
  void theRateLimitDelaysTheNextChunk() {
    Throttle throttle = Throttle.withoutBursts(1 << 20);
    long start = System.nanoTime();
    throttle.acquire(1 << 17);
    throttle.acquire(1);
    assertTrue(System.nanoTime() - start > Duration.ofMillis(100).toNanos());
  }
}
