package io.quorate.store;

import java.nio.charset.StandardCharsets;

/**
 * The RocksDB column families, one for each kind of record. {@link Keyspace} documents their
 * layouts. The constant names are sent between nodes during a scrub, and must not change. The set
 * is fixed within a major version, because a release cannot open a state with other families.
 */
public enum ColumnFamily {
  KV(1, "kv", true),
  LEASE(2, "lease", true),
  SESSION(3, "session", true),
  CHANGE(4, "change", false),
  DIGEST(5, "digest", false),
  CLUSTER(6, "cluster", false),
  META(7, "meta", false),
  DOCUMENT(8, "document", true),
  VECTOR(9, "vector", true);

  /**
   * A tag that is included in the hash of every record in this column family, and therefore must
   * never change.
   */
  private final byte tag;

  private final String family;
  private final boolean digested;

  ColumnFamily(int tag, String family, boolean digested) {
    this.tag = (byte) tag;
    this.family = family;
    this.digested = digested;
  }

  /**
   * Returns whether the records of this column family are included in the state digest, the hash
   * that is used to compare replicas.
   */
  public boolean digested() {
    return digested;
  }

  byte tag() {
    return tag;
  }

  byte[] familyName() {
    return family.getBytes(StandardCharsets.US_ASCII);
  }
}
