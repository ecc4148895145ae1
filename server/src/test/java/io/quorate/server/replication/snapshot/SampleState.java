package io.quorate.server.replication.snapshot;

import io.quorate.command.Entry;
import io.quorate.command.TermIndex;
import io.quorate.server.peer.ManifestFile;
import io.quorate.server.peer.SnapshotRequester;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32C;

/**
 * A fake state with three files of random content and one empty file. Like RocksDB's SST files,
 * they are identical in every snapshot.
 */
final class SampleState implements SnapshotFactory {
  static final int LARGE_BYTES = 3_000_000;

  private final long seed;
  volatile TermIndex position = new TermIndex(3, 100);

  /** The name of a file for which manifests list a wrong checksum, or empty for none. */
  volatile String damaged = "";

  /**
   * How many snapshots list a wrong checksum for the {@link #damaged} file before later snapshots
   * list the correct one.
   */
  volatile int timesDamaged = Integer.MAX_VALUE;

  /**
   * The size of the single search index file in each snapshot, or 0 if snapshots contain no search
   * index.
   */
  volatile int indexBytes;

  /** The number of additional files of 100 bytes. */
  volatile int smallFiles;

  final AtomicInteger created = new AtomicInteger();

  SampleState(long seed) {
    this.seed = seed;
  }

  @Override
  public Contents create(Path directory, SnapshotRequester requester) throws IOException {
    Files.createDirectories(directory);
    List<ManifestFile> files = new ArrayList<>();
    files.add(write(directory, "CURRENT", 16));
    files.add(write(directory, "000001.sst", LARGE_BYTES));
    files.add(write(directory, "000002.sst", 100_000));
    files.add(write(directory, "empty", 0));
    for (int i = 0; i < smallFiles; i++) {
      files.add(write(directory, "small" + i, 100));
    }
    created.incrementAndGet();
    return new Contents(Entry.VERSION, position, files);
  }

  @Override
  public List<ManifestFile> addIndexes(Path directory, SnapshotRequester requester) {
    try {
      return indexBytes == 0
          ? List.of()
          : List.of(write(directory, "vectors-7-_0.cfs", indexBytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ManifestFile write(Path directory, String name, int size) throws IOException {
    byte[] content = new byte[size];
    new Random(seed + name.hashCode()).nextBytes(content);
    Files.write(directory.resolve(name), content);
    CRC32C crc = new CRC32C();
    crc.update(content);
    int wrong = name.equals(damaged) && created.get() < timesDamaged ? 1 : 0;
    return new ManifestFile(name, size, (int) crc.getValue() + wrong);
  }
}
