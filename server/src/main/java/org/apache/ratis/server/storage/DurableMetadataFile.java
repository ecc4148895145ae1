package org.apache.ratis.server.storage;

import io.quorate.server.ratis.workaround.PrivateField;
import io.quorate.store.DurableFiles;
import java.io.File;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Writes the {@code raft-meta} file and fsyncs its directory after every change. Ratis 3.3.0
 * replaces the file by a rename that it never makes durable, so a node could lose its term or vote
 * in a power failure. This class is in Ratis' package because its superclass is not public.
 * Thread-safe.
 */
public final class DurableMetadataFile extends RaftStorageMetadataFileImpl {
  private final File file;
  private volatile RaftStorageMetadata durable;

  private DurableMetadataFile(File file, RaftStorageMetadata current) {
    super(file);
    this.file = file;
    this.durable = current;
  }

  /**
   * Makes the Ratis storage use this class for its {@code raft-meta} file. Must be called after the
   * storage is initialized and before its log is opened.
   */
  public static void install(RaftStorage storage) throws IOException {
    var replacement =
        new DurableMetadataFile(
            ((RaftStorageImpl) storage).getStorageDir().getMetaFile(),
            storage.getMetadataFile().getMetadata());
    PrivateField.META_FILE_REFERENCE.set(
        PrivateField.META_FILE.get(storage), new AtomicReference<>(replacement));
  }

  @Override
  public RaftStorageMetadata getMetadata() {
    return durable;
  }

  @Override
  public synchronized void persist(RaftStorageMetadata metadata) throws IOException {
    if (!metadata.equals(durable)) {
      atomicWrite(metadata, file);
      DurableFiles.sync(file.getParentFile().toPath());
      durable = metadata;
    }
  }
}
