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
  private CheckpointServer checkpoints;
  private SnapshotService service;
  private Server server;
  private String address;

  @BeforeEach
  void start() throws IOException {
    var origin = new CheckpointServer.Origin(new SampleState(1), () -> 0);
    checkpoints = new CheckpointServer(data, _ -> Optional.of(origin), TransferConfig.DEFAULT);
    service = new SnapshotService(checkpoints);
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
    checkpoints.close();
  }

  @Test
  void aCallerReadsAndClosesItsOwnSnapshot() throws IOException {
    Manifest manifest = downloader.open(address, GROUP);
    assertEquals(manifest, downloader.open(address, GROUP));
    try (ChunkStream chunks = downloader.read(address, manifest.id(), "CURRENT", 0)) {
      assertTrue(chunks.next().isPresent());
    }
    downloader.close(address, manifest.id());
    assertEquals(0, checkpoints.retainedCount());
  }

  @Test
  void aCallerCannotReadOrCloseAMembersCheckpoint() throws IOException {
    String id = checkpoints.open(GROUP, "member").id();
    try (ChunkStream chunks = downloader.read(address, id, "CURRENT", 0)) {
      assertEquals(
          ErrorCode.REFUSED, assertThrows(RequestException.class, chunks::next).error().getCode());
    }
    downloader.close(address, id);
    assertEquals(1, checkpoints.retainedCount());
  }

  @Test
  void backupsHaveTheirOwnStreamLimit() throws IOException {
    String backup = checkpoints.open(GROUP, CheckpointServer.idForBackup("job")).id();
    String member = checkpoints.open(GROUP, "member").id();
    try (var _ = checkpoints.read(backup, "CURRENT", 0);
        var _ = checkpoints.read(backup, "CURRENT", 0)) {
      assertThrows(RequestException.class, () -> checkpoints.read(backup, "CURRENT", 0));
      checkpoints.read(member, "CURRENT", 0).close();
    }
  }
}
