package org.apache.ratis.server.storage;

import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.Properties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.util.SizeInBytes;

/**
 * Keeps Ratis 3.3.1 from writing {@code raft-meta} and {@code raft-meta.conf}. Ratis replaces these
 * files by a rename that it never makes durable, and renames even after a failed write, so that a
 * full disk leaves them empty. This class is in Ratis' package because the constructor of its
 * superclass is not public. Thread-safe.
 */
public final class DurableRaftStorage extends RaftStorageImpl implements RaftStorageMetadataFile {
  private final RaftStorageImpl storage;
  private volatile RaftStorageMetadata durable;

  /** Wraps a storage that has been initialized. */
  public DurableRaftStorage(RaftStorageImpl storage) throws IOException {
    super(
        storage.getStorageDir().getRoot(),
        SizeInBytes.ZERO,
        StartupOption.RECOVER,
        storage.getLogCorruptionPolicy());
    this.storage = storage;
    this.durable = storage.getMetadataFile().getMetadata();
  }

  @Override
  public RaftStorageDirectoryImpl getStorageDir() {
    return storage.getStorageDir();
  }

  @Override
  public RaftStorageMetadataFile getMetadataFile() {
    return this;
  }

  @Override
  public RaftStorageMetadata getMetadata() {
    return durable;
  }

  @Override
  public synchronized void persist(RaftStorageMetadata metadata) throws IOException {
    // A candidate's thread calls this without the member's lock, so its term may be outdated.
    if (metadata.equals(durable) || metadata.getTerm() < durable.getTerm()) {
      return;
    }
    var properties = new Properties();
    properties.setProperty("term", Long.toString(metadata.getTerm()));
    properties.setProperty("votedFor", metadata.getVotedFor().toString());
    var text = new StringWriter();
    properties.store(text, null);
    DurableFiles.replace(
        getStorageDir().getMetaFile().toPath(), text.toString().getBytes(StandardCharsets.UTF_8));
    durable = metadata;
  }

  /** Does nothing, because the state machine stores the configuration. */
  @Override
  public void writeRaftConfiguration(LogEntryProto configuration) {}

  @Override
  public void close() throws IOException {
    storage.close();
  }
}
