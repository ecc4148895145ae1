package io.quorate.store;

import io.quorate.command.Bytes;
import java.util.TreeMap;

/**
 * Remembers the last versions of the records that one log entry deleted. A record that is recreated
 * <em>within the same entry</em> continues from its old version. This is needed because all
 * operations of an entry share its index, and the pair (create index, version) must be unique for a
 * key.
 */
public final class DeletedRecordVersions {
  private final Batch batch;
  private final TreeMap<Bytes, Long> versions = new TreeMap<>();

  /**
   * Creates an empty record of deleted versions for the log entry whose writes the given batch
   * collects.
   */
  public DeletedRecordVersions(Batch batch) {
    this.batch = batch;
  }

  /** Returns the version at which this entry deleted the record, or 0 if it has not deleted it. */
  public long of(Bytes key) {
    return versions.getOrDefault(key, 0L);
  }

  public void add(Bytes key, long version) {
    Long before = versions.put(key, version);
    batch.onRollBack(
        () -> {
          if (before == null) {
            versions.remove(key);
          } else {
            versions.put(key, before);
          }
        });
  }
}
