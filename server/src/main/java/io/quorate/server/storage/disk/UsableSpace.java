package io.quorate.server.storage.disk;

import io.quorate.store.DiskSpace;
import java.io.IOException;
import java.nio.file.Path;

/** Reports how many bytes this process can still write to a file system. */
@FunctionalInterface
public interface UsableSpace {
  long bytes() throws IOException;

  /** Returns an instance for the file system that contains the given path, which must exist. */
  static UsableSpace of(Path path) {
    return () -> DiskSpace.usable(path);
  }
}
