package io.quorate.server.replication.snapshot;

import static io.quorate.server.replication.snapshot.SendingNode.GROUP;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.server.grpc.SnapshotService;
import io.quorate.server.peer.BackupSnapshotDownloader;
import io.quorate.server.peer.ChunkStream;
import io.quorate.server.peer.Manifest;
import io.quorate.server.rpc.Dialer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a backup's download is isolated from the full syncs of members. */
class SnapshotServiceTest {
  @TempDir Path data;
  private final BackupSnapshotDownloader downloader =
      new BackupSnapshotDownloader(Dialer.plaintext());
  private SnapshotServer snapshots;
  private SnapshotService service;
  private Server server;
  private String address;

  @BeforeEach
  void start() throws IOException {
    var origin = new SnapshotServer.Origin(new SampleState(1), () -> 0);
    snapshots = new SnapshotServer(data, _ -> Optional.of(origin), TransferConfig.DEFAULT);
    service = new SnapshotService(snapshots);
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(service)
            .build()
            .start();
    address = "127.0.0.1:" + server.getPort();
  }

  @AfterEach
  void stop() {
    downloader.close();
    server.shutdownNow();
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
  void aCallerCannotReadOrCloseAMembersSnapshot() throws IOException {
    String id = snapshots.open(GROUP, "member").id();
    try (ChunkStream chunks = downloader.read(address, id, "CURRENT", 0)) {
      assertEquals(
          ErrorCode.REFUSED, assertThrows(RequestException.class, chunks::next).error().getCode());
    }
    downloader.close(address, id);
    assertEquals(1, snapshots.retainedCount());
  }

  @Test
  void backupsHaveTheirOwnStreamLimit() throws IOException {
    String backup = snapshots.open(GROUP, SnapshotServer.idForBackup("job")).id();
    String member = snapshots.open(GROUP, "member").id();
    try (var _ = snapshots.read(backup, "CURRENT", 0);
        var _ = snapshots.read(backup, "CURRENT", 0)) {
      assertThrows(RequestException.class, () -> snapshots.read(backup, "CURRENT", 0));
      snapshots.read(member, "CURRENT", 0).close();
    }
  }
}
