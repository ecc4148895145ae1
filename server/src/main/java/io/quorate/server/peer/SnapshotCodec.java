package io.quorate.server.peer;

import com.google.protobuf.UnsafeByteOperations;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.SnapshotChunk;
import io.quorate.proto.v1.SnapshotFile;
import io.quorate.proto.v1.SnapshotManifest;

/**
 * Converts the manifest and the data chunks of a snapshot transfer to and from their protobuf
 * messages.
 */
public final class SnapshotCodec {
  private SnapshotCodec() {}

  public static SnapshotManifest toWire(Manifest manifest) {
    SnapshotManifest.Builder wire =
        SnapshotManifest.newBuilder()
            .setSnapshotId(manifest.id())
            .setFormat(manifest.format())
            .setTerm(manifest.position().term())
            .setIndex(manifest.position().index());
    for (ManifestFile file : manifest.files()) {
      wire.addFiles(
          SnapshotFile.newBuilder()
              .setName(file.name())
              .setSizeBytes(file.sizeBytes())
              .setCrc32C(file.crc32c()));
    }
    return wire.build();
  }

  /**
   * Decodes a snapshot manifest, which lists the snapshot's files.
   *
   * @throws IllegalArgumentException if a file name, an ID or a size is invalid
   */
  static Manifest fromWire(SnapshotManifest wire) {
    return new Manifest(
        wire.getSnapshotId(),
        wire.getFormat(),
        new TermIndex(wire.getTerm(), wire.getIndex()),
        wire.getFilesList().stream()
            .map(file -> new ManifestFile(file.getName(), file.getSizeBytes(), file.getCrc32C()))
            .toList());
  }

  /**
   * Converts a chunk of a snapshot file to a protobuf message without copying the data. The message
   * takes ownership of the chunk's buffer.
   */
  public static SnapshotChunk toWire(Chunk chunk) {
    return SnapshotChunk.newBuilder()
        .setOffset(chunk.offset())
        .setData(UnsafeByteOperations.unsafeWrap(chunk.data()))
        .setCrc32C(chunk.crc32c())
        .build();
  }

  static Chunk fromWire(SnapshotChunk wire) {
    return new Chunk(wire.getOffset(), wire.getData().asReadOnlyByteBuffer(), wire.getCrc32C());
  }
}
