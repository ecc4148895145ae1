package io.quorate.client.internal;

import io.quorate.tls.TlsConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A value that is loaded from small files, and loaded again when their contents change. If that
 * fails, the previous value stays in use. Thread-safe.
 */
final class ReloadingValue<T> {
  private static final Logger log = LoggerFactory.getLogger(ReloadingValue.class);
  private static final int MAX_FILE_BYTES = 1 << 20;

  private final List<Path> files;
  private final Supplier<T> loader;
  private volatile T value;
  private volatile boolean invalid;

  /** The contents at the last attempt. Modification times would miss symbolic link swaps. */
  private byte[][] contents;

  /**
   * Loads the value.
   *
   * @throws TlsConfigException if the files are invalid
   */
  ReloadingValue(List<Path> files, Supplier<T> loader) {
    this.files = files;
    this.loader = loader;
    contents = read(files);
    value = loader.get();
  }

  /** Returns the value that was loaded last. Does not block. */
  T get() {
    return value;
  }

  /** Makes the next {@link #refresh} load the value even if no file has changed. */
  void invalidate() {
    invalid = true;
  }

  /** Loads the value again if a file has changed. Blocks on file I/O. */
  synchronized void refresh() {
    var current = read(files);
    if (!invalid && Arrays.deepEquals(current, contents)) {
      return;
    }
    invalid = false;
    contents = current;
    try {
      value = loader.get();
    } catch (TlsConfigException e) {
      log.warn("cannot reload {}, so the previous contents stay in use: {}", files, e.getMessage());
    }
  }

  private static byte[][] read(List<Path> files) {
    return files.stream().map(ReloadingValue::read).toArray(byte[][]::new);
  }

  private static byte[] read(Path file) {
    // A pipe, such as a shell's process substitution, can be read only once, by the loader.
    if (!Files.isRegularFile(file)) {
      return new byte[0];
    }
    try (var in = Files.newInputStream(file)) {
      return in.readNBytes(MAX_FILE_BYTES);
    } catch (IOException e) {
      return new byte[0]; // The loader reports the error.
    }
  }
}
