package io.quorate.server.peer;

import com.google.protobuf.UnsafeByteOperations;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.CheckpointChunk;
import io.quorate.proto.v1.CheckpointFile;
import io.quorate.proto.v1.CheckpointManifest;

/**
 * Converts the manifest and the data chunks of a snapshot transfer to and from their protobuf
 * messages.
 */
public final class CheckpointCodec {
  private CheckpointCodec() {}

  public static CheckpointManifest toWire(Manifest manifest) {
    CheckpointManifest.Builder wire =
        CheckpointManifest.newBuilder()
            .setCheckpointId(manifest.id())
            .setFormat(manifest.format())
            .setTerm(manifest.position().term())
            .setIndex(manifest.position().index());
    for (ManifestFile file : manifest.files()) {
      wire.addFiles(
          CheckpointFile.newBuilder()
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
  static Manifest fromWire(CheckpointManifest wire) {
    return new Manifest(
        wire.getCheckpointId(),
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
  public static CheckpointChunk toWire(Chunk chunk) {
    return CheckpointChunk.newBuilder()
        .setOffset(chunk.offset())
        .setData(UnsafeByteOperations.unsafeWrap(chunk.data()))
        .setCrc32C(chunk.crc32c())
        .build();
  }

  static Chunk fromWire(CheckpointChunk wire) {
    return new Chunk(wire.getOffset(), wire.getData().asReadOnlyByteBuffer(), wire.getCrc32C());
  }
}
