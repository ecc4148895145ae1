package io.quorate.cli.data;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.Terminal;
import io.quorate.store.DurableFiles;
import java.io.BufferedOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.util.Locale;
import java.util.UUID;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/** Writes the output of an export, so that a failure leaves an existing file unchanged. */
final class ExportOutput {
  /** Writes the content of an export, without closing the stream. */
  interface Content {
    /** Returns the number of records written. */
    long writeTo(OutputStream out) throws IOException;
  }

  private ExportOutput() {}

  /** Writes to {@code file}, or to stdout if it is null or "-". Returns the number of records. */
  static long write(@Nullable Path file, Terminal terminal, Content content) throws IOException {
    if (file == null || file.toString().equals("-")) return write(stdout(terminal), content);
    var name = file.toString().toLowerCase(Locale.ROOT);
    if (name.endsWith(".gz")) return writeFile(file, out -> writeGzip(out, content));
    if (name.equals(FileEncodings.uncompressedName(name))) return writeFile(file, content);
    throw CommandFailure.usage(
        "the name "
            + file
            + " indicates an unsupported compression; use .gz, or pipe stdout to a compressor");
  }

  /** Returns stdout as a stream that throws when a write fails, so that the export stops. */
  private static OutputStream stdout(Terminal terminal) {
    return new FilterOutputStream(terminal.out()) {
      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        out.write(bytes, offset, length);
        terminal.checkOut();
      }
    };
  }

  private static long writeGzip(OutputStream out, Content content) throws IOException {
    // Do not close the stream, which would make the output of a failed export look complete.
    var gzip = new GZIPOutputStream(out, 1 << 16);
    var count = write(gzip, content);
    gzip.finish();
    return count;
  }

  private static long writeFile(Path file, Content content) throws IOException {
    var exists = Files.exists(file, NOFOLLOW_LINKS);
    if (exists && !(isOrdinaryFile(file) && Files.isWritable(file))) {
      // A rename would replace a FIFO or a device, and would ignore a file's write protection.
      try (var out = Files.newOutputStream(file, CREATE, APPEND)) {
        return write(out, content);
      }
    }
    var target = exists ? file.toRealPath() : file;
    var temporary = target.resolveSibling(".quorate-export-" + UUID.randomUUID());
    // Delete the file if the process is interrupted.
    temporary.toFile().deleteOnExit();
    try (var out = Files.newOutputStream(temporary, CREATE_NEW)) {
      var previous = Files.getFileAttributeView(target, PosixFileAttributeView.class);
      if (exists && previous != null) {
        Files.setPosixFilePermissions(temporary, previous.readAttributes().permissions());
      }
      var count = write(out, content);
      DurableFiles.sync(temporary);
      DurableFiles.rename(temporary, target);
      return count;
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  private static long write(OutputStream out, Content content) throws IOException {
    var buffered = new BufferedOutputStream(out, 1 << 16);
    try {
      return content.writeTo(buffered);
    } finally {
      buffered.flush();
    }
  }

  /** Returns whether a path names a regular file, other than through an open file descriptor. */
  static boolean isOrdinaryFile(Path path) {
    var name = path.toAbsolutePath().normalize().toString();
    return Files.isRegularFile(path) && !name.matches("/dev/(std(in|out|err)|fd/.*)|/proc/.*");
  }
}
