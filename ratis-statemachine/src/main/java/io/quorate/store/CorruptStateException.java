package io.quorate.store;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when the data on disk differs from what was written. The node must stop serving and fetch
 * a new copy of the state.
 */
public final class CorruptStateException extends StorageException {
  private static final long serialVersionUID = 1;
  private static final Pattern FILE =
      Pattern.compile("([^\\s/]+\\.(?:sst|blob|log)|MANIFEST-\\d+)");

  private final @Nullable String file;

  public CorruptStateException(String message) {
    super(message);
    this.file = fileIn(message);
  }

  CorruptStateException(String message, Throwable cause) {
    super(message, cause);
    this.file = fileIn(message);
  }

  /** Returns the name of the corrupt file, if the storage error identified one. */
  public Optional<String> file() {
    return Optional.ofNullable(file);
  }

  private static @Nullable String fileIn(String message) {
    Matcher matcher = FILE.matcher(message);
    return matcher.find() ? matcher.group(1) : null;
  }
}
