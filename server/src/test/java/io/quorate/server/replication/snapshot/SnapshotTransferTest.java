package io.quorate.server.replication.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.TermIndex;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.server.peer.Chunk;
import io.quorate.server.peer.ChunkStream;
import io.quorate.server.peer.Manifest;
import io.quorate.server.peer.ManifestFile;
import io.quorate.server.peer.SnapshotDownloadClient;
import io.quorate.server.peer.SnapshotRequester;
import io.quorate.server.replication.snapshot.FileDownload.CorruptFileException;
import io.quorate.server.replication.snapshot.SnapshotFetcher.TransferStats;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests complete transfers over gRPC on loopback, with injected network, disk and process faults.
 */
class SnapshotTransferTest {
  private static final int CHUNK_BYTES = 16 << 10;
  private static final TransferConfig CONFIG =
      new TransferConfig(
          CHUNK_BYTES,
          0,
          2,
          Duration.ofMinutes(10),
          5,
          Duration.ofMillis(1),
          Duration.ofMillis(20),
          1000,
          1 << 20);

  private final long seed = System.nanoTime();
  private final SampleState state = new SampleState(seed);
  private final List<SnapshotFetcher> fetchers = new ArrayList<>();

  @TempDir Path temp;
  private SendingNode sender;
  private FaultySource source;

  @BeforeEach
  void start() throws IOException {
    sender = new SendingNode(temp.resolve("sender"), state, CONFIG);
    source = new FaultySource(sender.client("b"));
  }

  @AfterEach
  void stop() {
    fetchers.forEach(SnapshotFetcher::close);
    sender.close();
  }

  private SnapshotFetcher fetcher() throws IOException {
    SnapshotFetcher fetcher =
        new SnapshotFetcher(temp.resolve("receiver"), source, CONFIG, new SnapshotFetcher.Totals());
    fetchers.add(fetcher);
    return fetcher;
  }

  private CompletableFuture<StagedSnapshot> fetch(SnapshotFetcher fetcher) {
    return fetcher.fetch(List.of(sender.address()), SendingNode.GROUP, 0);
  }

  private StagedSnapshot fetched(SnapshotFetcher fetcher) throws Exception {
    return fetch(fetcher).get(30, TimeUnit.SECONDS);
  }

  private void assertComplete(StagedSnapshot staged) throws IOException {
    Path expected = temp.resolve("expected");
    state.damaged = "";
    List<ManifestFile> files = state.create(expected, SnapshotRequester.newBackup()).files();
    assertEquals(files, staged.manifest().files());
    for (ManifestFile file : files) {
      assertEquals(
          -1,
          Files.mismatch(expected.resolve(file.name()), staged.directory().resolve(file.name())),
          file.name() + ", seed " + seed);
    }
    try (Stream<Path> all = Files.list(staged.directory())) {
      assertEquals(files.size(), all.count());
    }
  }

  private static RequestException failure(CompletableFuture<?> future) {
    ExecutionException e =
        assertThrows(ExecutionException.class, () -> future.get(30, TimeUnit.SECONDS));
    return assertInstanceOf(RequestException.class, e.getCause());
  }

  /**
   * Simulates a cluster that has rolled back entries contained in a snapshot that was downloaded
   * but not yet installed.
   */
  @Test
  void rejectsAndDiscardsASnapshotFromADivergedHistory() throws Exception {
    fetched(fetcher());
    SnapshotFetcher.discard(temp.resolve("receiver"), end -> end.term() == 2);
    assertTrue(fetcher().staged().isPresent());
    var later = new SnapshotFetcher.Requirement(end -> end.term() > 3, "term 4");
    assertThrows(
        ExecutionException.class,
        () ->
            fetcher()
                .fetch(List.of(sender.address()), SendingNode.GROUP, later)
                .get(30, TimeUnit.SECONDS));
    SnapshotFetcher.discard(temp.resolve("receiver"), end -> end.term() == 3);
    assertEquals(Optional.empty(), fetcher().staged());
  }

  @Test
  void transfersASnapshotAndDeletesItOnTheSender() throws Exception {
    SnapshotFetcher fetcher = fetcher();
    StagedSnapshot staged = fetched(fetcher);
    assertComplete(staged);
    assertEquals(new TermIndex(3, 100), staged.manifest().position());
    assertEquals(0, sender.snapshots().retainedCount());
    long total = staged.manifest().totalBytes();
    assertEquals(new TransferStats(total, total, 1, 0, Optional.empty()), fetcher.stats());
    assertEquals(total, sender.snapshots().bytesSent());
  }

  @Test
  void smallFilesDoNotWaitForEachOther() throws Exception {
    state.smallFiles = 20;
    source.after(
        1,
        chunk -> {
          Awaitility.await().until(() -> source.reads.size() > state.smallFiles);
          return chunk;
        });
    assertComplete(fetched(fetcher()));
  }

  @Test
  void aBrokenConnectionIsResumedAtTheByteReached() throws Exception {
    source.after(
        SampleState.LARGE_BYTES / 2,
        chunk -> {
          sender.breakConnections();
          return chunk;
        });
    SnapshotFetcher fetcher = fetcher();
    StagedSnapshot staged = fetched(fetcher);
    assertComplete(staged);
    assertTrue(fetcher.stats().retries() >= 1);
    assertEquals(2, reads("000001.sst"), source.reads.toString());
    // The receiver gets each byte exactly once, and the sender resends only the bytes that were in
    // flight.
    assertEquals(staged.manifest().totalBytes(), source.bytes());
    long sentTwice = sender.snapshots().bytesSent() - staged.manifest().totalBytes();
    assertTrue(sentTwice < SampleState.LARGE_BYTES, "sent twice: " + sentTwice);
    assertEquals(
        2, state.created.get(), "one snapshot for the transfer and one for the comparison");
  }

  /**
   * Simulates a stalled download by blocking until the downloading thread is interrupted, and then
   * throws.
   */
  private static Chunk hang(CountDownLatch reached) throws IOException {
    reached.countDown();
    try {
      new CountDownLatch(1).await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throw new IOException("interrupted");
  }

  private long reads(String file) {
    return source.reads.stream().filter(read -> read.startsWith(file + "@")).count();
  }

  @Test
  void aFlippedBitIsDetectedAndTheChunkFetchedAgain() throws Exception {
    source.after(SampleState.LARGE_BYTES / 2, FaultySource::flipped);
    SnapshotFetcher fetcher = fetcher();
    StagedSnapshot staged = fetched(fetcher);
    assertComplete(staged);
    assertEquals(1, fetcher.stats().retries());
    assertTrue(fetcher.stats().lastError().isEmpty(), "a success clears the error");
    assertTrue(source.bytes() <= staged.manifest().totalBytes() + CHUNK_BYTES);
  }

  @Test
  void requestsANewSnapshotAfterAFileChecksumMismatch() throws Exception {
    state.damaged = "000002.sst";
    state.timesDamaged = 1;
    source.after(SampleState.LARGE_BYTES / 2, chunk -> chunk);
    SnapshotFetcher fetcher = fetcher();
    assertComplete(fetched(fetcher));
    assertTrue(fetcher.stats().retries() >= 1);
    assertTrue(state.created.get() >= 2, "made: " + state.created);
    assertEquals(1, reads("000001.sst"), "the good files were kept: " + source.reads);
  }

  @Test
  void failsIfTheSenderAlwaysSendsCorruptFiles() throws Exception {
    state.damaged = "CURRENT";
    CompletableFuture<StagedSnapshot> future = fetch(fetcher());
    ExecutionException e =
        assertThrows(ExecutionException.class, () -> future.get(30, TimeUnit.SECONDS));
    assertInstanceOf(CorruptFileException.class, e.getCause());
  }

  @Test
  void reusesReceivedFilesAfterTheSenderRestarts() throws Exception {
    source.after(
        SampleState.LARGE_BYTES + 50_000,
        chunk -> {
          sender.restart();
          return chunk;
        });
    StagedSnapshot staged = fetched(fetcher());
    assertComplete(staged);
    assertEquals(1, reads("000001.sst"), source.reads.toString());
    assertEquals(staged.manifest().totalBytes(), source.bytes());
    try (Stream<Path> stagings = Files.list(temp.resolve("receiver/transfer"))) {
      assertEquals(1, stagings.count());
    }
  }

  @Test
  void resumesAfterTheReceiverRestarts() throws Exception {
    CountDownLatch halfway = new CountDownLatch(1);
    source.after(SampleState.LARGE_BYTES / 2, chunk -> hang(halfway));
    SnapshotFetcher first = fetcher();
    CompletableFuture<StagedSnapshot> abandoned = fetch(first);
    assertTrue(halfway.await(30, TimeUnit.SECONDS));
    first.close();
    assertTrue(abandoned.isCompletedExceptionally());
    StagedSnapshot staged = fetched(fetcher());
    assertComplete(staged);
    assertTrue(source.bytes() <= staged.manifest().totalBytes() + CHUNK_BYTES);
    assertTrue(source.reads.stream().anyMatch(read -> read.matches("000001.sst@[1-9].*")));
  }

  @Test
  void aReceiverThatCrashedWithGarbageInItsPartialFileFetchesThatFileAgain() throws Exception {
    fetched(fetcher());
    Path staging = onlyStaging();
    Path part = staging.resolve("files/000001.sst.part");
    Files.move(staging.resolve("files/000001.sst"), part);
    byte[] content = Files.readAllBytes(part);
    content[10] ^= 1;
    Files.write(part, content);
    // The sender has deleted the partially downloaded snapshot, but its next snapshot has the same
    // files.
    assertComplete(fetched(fetcher()));
  }

  @Test
  void reusesAStagedSnapshotUnlessItIsTooOld() throws Exception {
    StagedSnapshot staged = fetched(fetcher());
    assertEquals(Optional.of(staged), fetcher().staged());
    assertEquals(staged, fetched(fetcher()));
    state.position = new TermIndex(4, 200);
    StagedSnapshot newer =
        fetcher()
            .fetch(List.of(sender.address()), SendingNode.GROUP, 150)
            .get(30, TimeUnit.SECONDS);
    assertNotEquals(staged.manifest().id(), newer.manifest().id());
    assertEquals(new TermIndex(4, 200), newer.manifest().position());
  }

  @Test
  void doesNotReuseAStagedSnapshotOfAnotherGroup() throws Exception {
    fetched(fetcher());
    RequestException e = failure(fetcher().fetch(List.of(sender.address()), "another-group", 0));
    assertEquals(ErrorCode.REFUSED, e.error().getCode());
    assertEquals(SendingNode.GROUP, fetcher().staged().orElseThrow().groupId());
  }

  private Path onlyStaging() throws IOException {
    try (Stream<Path> stagings = Files.list(temp.resolve("receiver/transfer"))) {
      List<Path> all = stagings.toList();
      assertEquals(1, all.size());
      return all.getFirst();
    }
  }

  @Test
  void deletesAnUnreadableStagingDirectory() throws Exception {
    Path broken = Files.createDirectories(temp.resolve("receiver/transfer/broken"));
    Files.writeString(broken.resolve("manifest.json"), "{");
    assertComplete(fetched(fetcher()));
    assertFalse(Files.exists(broken));
  }

  @Test
  void repeatedCallsShareTheFetchInProgress() throws Exception {
    CountDownLatch second = new CountDownLatch(1);
    source.after(
        1000,
        chunk -> {
          try {
            assertTrue(second.await(30, TimeUnit.SECONDS));
          } catch (InterruptedException e) {
            throw new IOException(e);
          }
          return chunk;
        });
    SnapshotFetcher fetcher = fetcher();
    CompletableFuture<StagedSnapshot> one = fetch(fetcher);
    CompletableFuture<StagedSnapshot> two = fetch(fetcher);
    second.countDown();
    assertSame(one.get(30, TimeUnit.SECONDS), two.get(30, TimeUnit.SECONDS));
    assertEquals(1, fetcher.stats().fullSyncs());
  }

  @Test
  void triesTheNextNodeIfOneIsUnreachable() throws Exception {
    StagedSnapshot staged =
        fetcher()
            .fetch(List.of("127.0.0.1:1", sender.address()), SendingNode.GROUP, 0)
            .get(30, TimeUnit.SECONDS);
    assertComplete(staged);
  }

  @Test
  void looksUpTheSenderBeforeEachAttempt() throws Exception {
    var leaders = List.of("127.0.0.1:1", sender.address()).iterator();
    assertComplete(fetcher().fetch(leaders::next, SendingNode.GROUP, 0).get(30, TimeUnit.SECONDS));
  }

  @Test
  void reportsARejectionAfterTheLastAttempt() throws Exception {
    RequestException e = failure(fetcher().fetch(List.of(sender.address()), "another-group", 0));
    assertEquals(ErrorCode.REFUSED, e.error().getCode());
  }

  @Test
  void downloadsNothingWithoutEnoughSpace() throws Exception {
    SnapshotFetcher fetcher =
        new SnapshotFetcher(
            temp.resolve("receiver"),
            source,
            CONFIG,
            (file, target) -> {},
            Throttle.NONE,
            () -> 3_100_000,
            new SnapshotFetcher.Totals());
    fetchers.add(fetcher);
    RequestException e = failure(fetch(fetcher));
    assertEquals(ErrorCode.DISK_FULL, e.error().getCode());
    assertEquals(List.of(), source.reads);
    assertEquals(0, fetcher.stats().retries());
    assertEquals(0, sender.snapshots().retainedCount());
  }

  @Test
  void afterALackOfSpaceRequestsNoSnapshotUntilThereIsRoom() throws Exception {
    var usable = new AtomicLong(3_100_000);
    var checks = new AtomicLong();
    var config =
        new TransferConfig(
            CHUNK_BYTES,
            0,
            2,
            Duration.ZERO,
            5,
            Duration.ofMillis(1),
            Duration.ofHours(1),
            1000,
            1 << 20);
    SnapshotFetcher fetcher =
        new SnapshotFetcher(
            temp.resolve("receiver"),
            source,
            config,
            (file, target) -> {},
            Throttle.NONE,
            () -> {
              checks.incrementAndGet();
              return usable.get();
            },
            new SnapshotFetcher.Totals());
    fetchers.add(fetcher);
    assertEquals(ErrorCode.DISK_FULL, failure(fetch(fetcher)).error().getCode());

    CompletableFuture<StagedSnapshot> next = fetch(fetcher);
    Awaitility.await().until(() -> checks.get() > 20 || next.isDone());
    assertEquals(1, state.created.get());
    usable.set(Long.MAX_VALUE);
    assertComplete(next.get(30, TimeUnit.SECONDS));
  }

  @Test
  void skipsIndexesIfOnlyTheStateFits() throws Exception {
    state.indexBytes = 200_000;
    source.after(
        SampleState.LARGE_BYTES / 2,
        chunk -> {
          sender.breakConnections();
          return chunk;
        });
    SnapshotFetcher fetcher =
        new SnapshotFetcher(
            temp.resolve("receiver"),
            source,
            CONFIG,
            (file, target) -> {},
            Throttle.NONE,
            () -> 3_200_000 - source.bytes(),
            new SnapshotFetcher.Totals());
    fetchers.add(fetcher);
    StagedSnapshot staged = fetched(fetcher);
    assertComplete(staged);
    assertEquals(
        staged.manifest().totalBytes(),
        source.bytes(),
        "data already received must not be downloaded again");
  }

  @Test
  void closeStopsAFetchInProgress() throws Exception {
    CountDownLatch reading = new CountDownLatch(1);
    source.after(1000, chunk -> hang(reading));
    SnapshotFetcher fetcher = fetcher();
    CompletableFuture<StagedSnapshot> future = fetch(fetcher);
    assertTrue(reading.await(30, TimeUnit.SECONDS));
    fetcher.close();
    assertEquals(ErrorCode.UNAVAILABLE, failure(future).error().getCode());
    assertEquals(ErrorCode.UNAVAILABLE, failure(fetch(fetcher)).error().getCode());
  }

  @Test
  void aStalledReaderAppliesBackpressure() throws Exception {
    SnapshotFactory huge =
        (directory, member) -> {
          Files.createDirectories(directory);
          try (var file = new java.io.RandomAccessFile(directory.resolve("huge").toFile(), "rw")) {
            file.setLength(1L << 30);
          }
          return new SnapshotFactory.Contents(
              1, TermIndex.NONE, List.of(new ManifestFile("huge", 1L << 30, 0)));
        };
    try (SendingNode node = new SendingNode(temp.resolve("huge"), huge, CONFIG)) {
      SnapshotDownloadClient client = node.client("c");
      Manifest manifest = client.open(node.address(), SendingNode.GROUP);
      try (ChunkStream stream = client.read(node.address(), manifest.id(), "huge", 0)) {
        assertTrue(stream.next().isPresent());
        long window = 4 << 20;
        // The sender must stop once the flow-control window is full.
        Awaitility.await()
            .during(Duration.ofMillis(300))
            .atMost(Duration.ofSeconds(20))
            .until(() -> node.snapshots().bytesSent(), sent -> sent > 0 && sent < window);
        assertTrue(stream.next().isPresent());
      }
    }
  }

  @Test
  void rejectsPathTraversalInFileNames() throws Exception {
    SnapshotDownloadClient client = sender.client("b");
    Manifest manifest = client.open(sender.address(), SendingNode.GROUP);
    Files.writeString(temp.resolve("sender/secret"), "secret");
    for (String name :
        List.of("../secret", "../../secret", "/etc/hostname", "./CURRENT", "", "nothing")) {
      ChunkStream stream = client.read(sender.address(), manifest.id(), name, 0);
      RequestException e = assertThrows(RequestException.class, stream::next, name);
      assertEquals(ErrorCode.NOT_FOUND, e.error().getCode(), name);
    }
    ChunkStream unknown = client.read(sender.address(), "../sender", "secret", 0);
    assertThrows(RequestException.class, unknown::next);
    ChunkStream beyond = client.read(sender.address(), manifest.id(), "CURRENT", 17);
    RequestException e = assertThrows(RequestException.class, beyond::next);
    assertEquals(ErrorCode.INVALID_ARGUMENT, e.error().getCode());
    for (String name : List.of("../evil", "a/b", "a\\b", "..", ".", "", ".hidden", "x\0y")) {
      assertThrows(
          IllegalArgumentException.class, () -> new ManifestFile(name, 1, 1), "name " + name);
    }
    assertThrows(
        IllegalArgumentException.class,
        () -> new Manifest("../up", 1, TermIndex.NONE, manifest.files()));
  }
}
