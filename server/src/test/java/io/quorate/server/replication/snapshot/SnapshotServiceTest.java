package io.quorate.server.replication.snapshot;

import static io.quorate.server.replication.snapshot.SendingNode.GROUP;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.server.grpc.GrpcServer;
import io.quorate.server.grpc.PlaintextServers;
import io.quorate.server.grpc.SnapshotService;
import io.quorate.server.peer.BackupSnapshotDownloader;
import io.quorate.server.peer.ChunkStream;
import io.quorate.server.peer.Manifest;
import io.quorate.server.peer.SnapshotClient;
import io.quorate.server.peer.SnapshotRequester;
import io.quorate.server.peer.SnapshotRequester.Kind;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.NodeChannels;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the downloads of members, mirrors and backups are isolated from each other. */
class SnapshotServiceTest {
  @TempDir Path data;
  private final BackupSnapshotDownloader downloader =
      new BackupSnapshotDownloader(Dialer.plaintext());
  private SnapshotServer snapshots;
  private SnapshotService service;
  private final GrpcServer server =
      PlaintextServers.create(0, 1 << 20, new GrpcErrorMapper("sender"));
  private final NodeChannels channels = new NodeChannels(Dialer.plaintext());
  private String address;

  @BeforeEach
  void start() throws IOException {
    var origin = new SnapshotServer.Origin(new SampleState(1), () -> 0);
    snapshots = new SnapshotServer(data, _ -> Optional.of(origin), TransferConfig.DEFAULT);
    service = SendingNode.newService(snapshots, true);
    server.add(service);
    server.start();
    address = "127.0.0.1:" + server.port();
  }

  @AfterEach
  void stop() {
    downloader.close();
    channels.close();
    server.stop(Duration.ZERO);
    service.close();
    snapshots.close();
  }

  @Test
  void aCallerReadsAndClosesItsOwnSnapshot() throws IOException {
    Manifest manifest = downloader.open(address, GROUP);
    assertEquals(manifest, downloader.open(address, GROUP));
    try (ChunkStream chunks = downloader.read(address, manifest.id(), "CURRENT", 0)) {
      assertTrue(chunks.next().isPresent());
    }
    downloader.close(address, manifest.id());
    assertEquals(0, snapshots.retainedCount());
  }

  @Test
  void anAbandonedDownloadConsumesItsBufferedChunksEvenIfInterrupted() throws IOException {
    // gRPC frees a chunk when it is delivered, and delivers the trailers after the last one.
    var trailers = new AtomicReference<@Nullable Metadata>();
    var capture = MetadataUtils.newCaptureMetadataInterceptor(new AtomicReference<>(), trailers);
    var client =
        new SnapshotClient(
            target -> ClientInterceptors.intercept(channels.to(target), capture),
            requester(Kind.BACKUP));
    try (var _ = client.read(address, client.open(address, GROUP).id(), "000001.sst", 0)) {
      Thread.currentThread().interrupt();
    }
    assertTrue(Thread.interrupted());
    assertNotNull(trailers.get());
  }

  @ParameterizedTest
  @EnumSource
  void aCallerCannotReadOrCloseASnapshotOfAnotherKind(Kind owner) throws IOException {
    String id = snapshots.open(GROUP, requester(owner)).id();
    for (Kind other : EnumSet.complementOf(EnumSet.of(owner))) {
      try (ChunkStream chunks = client(other).read(address, id, "CURRENT", 0)) {
        assertEquals(
            ErrorCode.REFUSED,
            assertThrows(RequestException.class, chunks::next).error().getCode());
      }
      client(other).close(address, id);
    }
    assertEquals(1, snapshots.retainedCount());
  }

  @Test
  void theSameReaderIdOfAnotherKindGetsAnotherSnapshot() throws IOException {
    client(Kind.MEMBER).open(address, GROUP);
    client(Kind.BACKUP).open(address, GROUP);
    assertEquals(2, snapshots.retainedCount());
  }

  @Test
  void aSuspendedNodeServesMembersAndBackupsButNoMirrors() throws IOException {
    assertEquals("no log", refusal(Kind.MIRROR));
    server.suspend();
    assertEquals("this node is starting", refusal(Kind.MIRROR));
    client(Kind.MEMBER).open(address, GROUP);
    client(Kind.BACKUP).open(address, GROUP);
  }

  @Test
  void aMirrorDoesNotServeMembers() throws IOException {
    try (SnapshotService onMirror = SendingNode.newService(snapshots, false)) {
      server.add(onMirror);
      assertTrue(refusal(Kind.MEMBER).contains("this node is a mirror"));
      client(Kind.BACKUP).open(address, GROUP);
    }
  }

  @Test
  void backupsHaveTheirOwnStreamLimit() throws IOException {
    String backup = snapshots.open(GROUP, SnapshotRequester.newBackup()).id();
    String member = snapshots.open(GROUP, requester(Kind.MEMBER)).id();
    try (var _ = snapshots.read(backup, "000001.sst", 0);
        var _ = snapshots.read(backup, "000001.sst", 0)) {
      assertThrows(RequestException.class, () -> snapshots.read(backup, "000001.sst", 0));
      snapshots.read(member, "000001.sst", 0).close();
    }
  }

  private static SnapshotRequester requester(Kind kind) {
    return new SnapshotRequester(kind, "reader", false);
  }

  private SnapshotClient client(Kind kind) {
    return new SnapshotClient(channels::to, requester(kind));
  }

  private String refusal(Kind kind) {
    return assertThrows(RequestException.class, () -> client(kind).open(address, GROUP))
        .error()
        .getMessage();
  }
}
