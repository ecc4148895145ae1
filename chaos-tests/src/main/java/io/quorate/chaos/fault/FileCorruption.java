package io.quorate.chaos.fault;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/** Simulates silent corruption of files on disk. */
public final class FileCorruption {
  private static final int FLIP_INTERVAL_BYTES = 2048;
  private static final int SECTOR_BYTES = 512;
  private static final Pattern TABLE = Pattern.compile(".*\\.sst");

  private FileCorruption() {}

  /**
   * Corrupts the largest file under {@code directory} whose name matches {@code name}, and returns
   * that file. One bit is flipped every 2 KiB in the first half of the file.
   */
  public static Path flipBytes(Path directory, Pattern name) throws IOException {
    return flipBytes(largest(directory, name, _ -> true));
  }

  /** Corrupts the largest RocksDB table of keys in the same way, and returns that file. */
  public static Path flipKeyTable(Path directory) throws IOException {
    return flipBytes(largest(directory, TABLE, FileCorruption::holdsKeys));
  }

  private static boolean holdsKeys(Path table) {
    try (var options = new Options();
        var reader = new SstFileReader(options)) {
      reader.open(table.toString());
      return "kv".equals(new String(reader.getTableProperties().getColumnFamilyName(), US_ASCII));
    } catch (RocksDBException e) {
      // The node was stopped while it wrote this table, and will delete it.
      return false;
    }
  }

  private static Path flipBytes(Path file) throws IOException {
    try (var access = new RandomAccessFile(file.toFile(), "rw")) {
      // Corrupt only the data blocks. Leave the file's header and the index at its end intact.
      for (var offset = FLIP_INTERVAL_BYTES / 2L;
          offset < access.length() / 2;
          offset += FLIP_INTERVAL_BYTES) {
        flipBit(access, offset);
      }
    }
    return file;
  }

  /**
   * Corrupts the newest log file under {@code directory} whose name matches {@code name}, and
   * returns that file. One bit is flipped in the middle of the written data, so that intact records
   * follow the corrupt record.
   */
  public static Path flipWritten(Path directory, Pattern name) throws IOException {
    var file = newest(directory, name);
    try (var access = new RandomAccessFile(file.toFile(), "rw")) {
      var offset = writtenLength(access) / 3;
      flipBit(access, offset);
    }
    return file;
  }

  /**
   * Simulates a torn write at the end of the newest log file whose name matches {@code name}, and
   * returns that file. After the last record, one sector is left empty and a later sector contains
   * data, as can happen after a crash during a write.
   */
  public static Path tearTail(Path directory, Pattern name) throws IOException {
    var file = newest(directory, name);
    try (var access = new RandomAccessFile(file.toFile(), "rw")) {
      access.seek((writtenLength(access) / SECTOR_BYTES + 2) * SECTOR_BYTES);
      var sector = new byte[SECTOR_BYTES];
      Arrays.fill(sector, (byte) 0x5a);
      access.write(sector);
    }
    return file;
  }

  /**
   * Zeroes one sector in the second half of the newest matching log file and returns the file. A
   * power cut leaves such a hole when later pages of an unfinished fsync reach the disk first.
   */
  public static Path zeroSector(Path directory, Pattern name) throws IOException {
    var file = newest(directory, name);
    try (var access = new RandomAccessFile(file.toFile(), "rw")) {
      access.seek(writtenLength(access) * 2 / 3 / SECTOR_BYTES * SECTOR_BYTES);
      access.write(new byte[SECTOR_BYTES]);
    }
    return file;
  }

  /** Returns the length of the file's contents, excluding the preallocated zeros at its end. */
  private static long writtenLength(RandomAccessFile access) throws IOException {
    var bytes = new byte[Math.toIntExact(access.length())];
    access.seek(0);
    access.readFully(bytes);
    var end = bytes.length;
    while (end > 0 && bytes[end - 1] == 0) {
      end--;
    }
    return end;
  }

  private static Path newest(Path directory, Pattern name) throws IOException {
    try (var paths = Files.walk(directory)) {
      return paths
          .filter(path -> name.matcher(path.getFileName().toString()).matches())
          .max(Comparator.comparingLong(path -> path.toFile().lastModified()))
          .orElseThrow(
              () -> new AssertionError("no file matching " + name + " under " + directory));
    }
  }

  private static Path largest(Path directory, Pattern name, Predicate<Path> condition)
      throws IOException {
    try (var paths = Files.walk(directory)) {
      return paths
          .filter(path -> name.matcher(path.getFileName().toString()).matches())
          .filter(condition)
          .max(Comparator.comparingLong(path -> path.toFile().length()))
          .orElseThrow(
              () -> new AssertionError("no file matching " + name + " under " + directory));
    }
  }

  private static void flipBit(RandomAccessFile file, long offset) throws IOException {
    file.seek(offset);
    var old = file.read();
    file.seek(offset);
    file.write(old ^ 0x10);
  }
}
