package io.quorate.store;

import io.quorate.command.Bytes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Defines the layout of keys and values in each column family. Numbers are big-endian, so that byte
 * order matches numeric order. Times are cluster time in milliseconds. The number after a colon is
 * a size in bytes.
 *
 * <pre>
 * kv       user key                       → hash:16 version:8 revision:8 createRevision:8 leaseId:8 value; see KvRecord
 * lease    'h' leaseId:8                  → ttl:8 expires:8 ending:1 keys:8 lockKeys:8 owner
 *          'k' leaseId:8 user key         → (empty)          keys attached to the lease
 *          'e' expires:8 leaseId:8        → (empty)          leases by expiration time
 *          't' expires:8 user key         → (empty)          keys with a time to live, by expiration time
 *          'a'                            → AuthPolicy (auth.proto); absent until the policy is first changed
 * session  'h' sessionId:8                → expires:8 opened:8 acknowledged:8 flags:1 [ownerLength:2 owner] client
 *          'i' sessionId:8 index:8        → the session's results from one log entry; see ResultRecord
 *          'r' sessionId:8 sequence:8     → tombstone of a canceled operation; see ResultRecord
 *          'e' expires:8 sessionId:8      → (empty)          sessions by expiration time
 *          'k' user 0x00 idempotency key  → expires:8 index:8 hashLength:1 requestHash OperationResult
 *          'x' expires:8 key of a 'k' record → (empty)       idempotency keys by expiration time
 *          'u' user                       → bytes:8 used by the user's idempotency keys
 *          't'                            → bytes:8 firstExpiry:8 of all idempotency keys
 * change   counter:8                      → Changes (log.proto), keyed by the last change's counter
 * digest   row:1                          → 16 buckets of 16 bytes, for rows 0 to 15
 * cluster  'n' node id                    → RegisterNode (log.proto)
 *          'r' node id                    → index:8 at which the node was removed
 *          'x' index:8 ordinal:2          → RecordElection (log.proto)
 *          't' epoch:8 term:8             → first index:8
 *          's'                            → Configure (log.proto), with no zero fields
 *          'p'                            → SetReplicas (log.proto): the in-sync set
 *          'c'                            → term:8 index:8 members; see AppliedConfiguration
 * meta     'f'                            → state format:4, which is the highest applied log entry version
 *          'a'                            → applied term:8 index:8 time:8
 *          'r'                            → last revision:8, epoch of the last revision jump:8, revision after that jump:8
 *          'j' revision:8                 → the revision:8 from which the counter jumped to this one
 *          't'                            → lower bound on the expiration times of keys:8, keys with a time to live:8
 *          'c'                            → change log: first:8 next:8 bytes:8, open segment: first:8 bytes:8 firstTime:8 lastTime:8; see ChangeLog
 *          'g' first counter:8            → closed segment of the change log: count:8 bytes:8 lastTime:8 ChangePosition
 *          'h'                            → revision:8 since which previous values are recorded, compaction revision:8
 *          'o'                            → timeline of the backup that the cluster was restored from, as JSON
 *          'm' index:8                    → digest root:16
 * document 'c' name                       → collection:8 Collection (document.proto)
 *          'a' alias                      → revision:8 name of the collection
 *          'g' collection:8               → deletion cursor of a dropped collection that still has records
 *          'b' collection:8 field:1        → progress of an index that is being built or deleted; see IndexTask
 *          'n' collection:8               → document count:8 [dataRevision:8 fence:8 fenceTerm:8 fenceExpires:8]; see CollectionCounters
 *          'd' collection:8 id            → version:8 revision:8 createRevision:8 hashOfVectorRecord:16 hashOfVector:16 metadata
 *          'v' collection:8 hashOfVector:16 id → (empty)     documents by vector hash
 *          'i' collection:8 field:1 section:1 value id → id  documents by indexed field; see FieldIndex
 * vector   collection:8 id                → 4-byte floats, little-endian
 * </pre>
 */
public final class Keyspace {
  public static final Bytes FORMAT_KEY = Bytes.utf8("f");
  public static final Bytes APPLIED_KEY = Bytes.utf8("a");
  public static final Bytes REVISION_KEY = Bytes.utf8("r");
  public static final Bytes REVISION_JUMPS = Bytes.utf8("j");
  public static final Bytes NEXT_KEY_EXPIRY_KEY = Bytes.utf8("t");
  public static final Bytes HISTORY_KEY = Bytes.utf8("h");
  public static final Bytes ORIGIN_KEY = Bytes.utf8("o");
  public static final Bytes CHANGE_LOG_KEY = Bytes.utf8("c");
  public static final Bytes CHANGE_SEGMENTS = Bytes.utf8("g");
  public static final Bytes DIGEST_MARKS = Bytes.utf8("m");
  public static final Bytes LEASE_HEADERS = Bytes.utf8("h");
  public static final Bytes LEASE_EXPIRIES = Bytes.utf8("e");
  public static final Bytes SESSION_EXPIRIES = Bytes.utf8("e");
  public static final Bytes IDEMPOTENCY_EXPIRIES = Bytes.utf8("x");
  public static final Bytes IDEMPOTENCY_TOTALS_KEY = Bytes.utf8("t");
  public static final Bytes NODES = Bytes.utf8("n");
  public static final Bytes REMOVED = Bytes.utf8("r");
  public static final Bytes ELECTIONS = Bytes.utf8("x");
  public static final Bytes TERMS = Bytes.utf8("t");
  public static final Bytes SETTINGS_KEY = Bytes.utf8("s");
  public static final Bytes REPLICAS_KEY = Bytes.utf8("p");
  public static final Bytes CONFIGURATION_KEY = Bytes.utf8("c");
  public static final Bytes COLLECTIONS = Bytes.utf8("c");
  public static final Bytes ALIASES = Bytes.utf8("a");
  public static final Bytes DROPPED = Bytes.utf8("g");
  public static final Bytes INDEX_TASKS = Bytes.utf8("b");

  /**
   * The key of the access control policy. It is in the lease column family because digests and
   * scrubs cover that family.
   */
  public static final Bytes AUTH_POLICY_KEY = Bytes.utf8("a");

  private Keyspace() {}

  public static Bytes leaseHeader(long leaseId) {
    return key('h', leaseId);
  }

  /** Returns the prefix of the records that list the keys attached to a lease. */
  public static Bytes leaseKeys(long leaseId) {
    return key('k', leaseId);
  }

  public static Bytes leaseKey(long leaseId, Bytes userKey) {
    return leaseKeys(leaseId).concat(userKey);
  }

  /** Extracts the user key from a key built by {@link #leaseKey} or {@link #keyExpiry}. */
  public static Bytes userKey(Bytes leaseKey) {
    return leaseKey.from(9);
  }

  public static Bytes keyExpiry(long expiresMs, Bytes userKey) {
    return key('t', expiresMs).concat(userKey);
  }

  public static Bytes leaseExpiry(long expiresMs, long leaseId) {
    return key('e', expiresMs, leaseId);
  }

  public static Bytes sessionHeader(long sessionId) {
    return key('h', sessionId);
  }

  /** Returns the key prefix of a session's tombstones. */
  public static Bytes sessionTombstones(long sessionId) {
    return key('r', sessionId);
  }

  public static Bytes sessionTombstone(long sessionId, long sequence) {
    return key('r', sessionId, sequence);
  }

  public static boolean isSessionTombstone(Bytes key) {
    return key.array()[0] == 'r';
  }

  /**
   * Returns the key prefix of a session's stored results in the format with one record per log
   * entry.
   */
  public static Bytes sessionEntries(long sessionId) {
    return key('i', sessionId);
  }

  public static Bytes sessionEntry(long sessionId, long index) {
    return key('i', sessionId, index);
  }

  public static Bytes sessionExpiry(long expiresMs, long sessionId) {
    return key('e', expiresMs, sessionId);
  }

  /** Returns the key of a recorded result. An idempotency key never contains a zero byte. */
  public static Bytes idempotencyRecord(String user, String idempotencyKey) {
    return key('k', user + '\0' + idempotencyKey);
  }

  /** Extracts the key of a recorded result from a key built by {@link #idempotencyExpiry}. */
  public static Bytes idempotencyRecord(Bytes expiryKey) {
    return expiryKey.from(9);
  }

  public static Bytes idempotencyExpiry(long expiresMs, Bytes recordKey) {
    return key('x', expiresMs).concat(recordKey);
  }

  /** Returns the key of the usage counter of the user who owns a recorded result. */
  public static Bytes idempotencyUsage(Bytes recordKey) {
    String text = recordKey.utf8();
    return key('u', text.substring(1, text.lastIndexOf('\0')));
  }

  /** Extracts the second number from a key that consists of a type byte and two numbers. */
  public static long secondNumber(Bytes key) {
    return ByteBuffer.wrap(key.array()).getLong(9);
  }

  /** Extracts the number that follows a key's type byte. */
  public static long firstNumber(Bytes key) {
    return ByteBuffer.wrap(key.array()).getLong(1);
  }

  public static Bytes change(long counter) {
    return Bytes.wrap(ByteBuffer.allocate(8).putLong(counter).array());
  }

  public static long changeCounter(Bytes key) {
    return ByteBuffer.wrap(key.array()).getLong();
  }

  public static Bytes changeSegment(long firstCounter) {
    return key('g', firstCounter);
  }

  public static Bytes revisionJump(long to) {
    return key('j', to);
  }

  public static Bytes digestRow(int row) {
    return Bytes.wrap(new byte[] {(byte) row});
  }

  public static Bytes digestMark(long index) {
    return key('m', index);
  }

  public static Bytes node(String id) {
    return key('n', id);
  }

  public static Bytes removed(String id) {
    return key('r', id);
  }

  private static Bytes key(char kind, String id) {
    byte[] text = id.getBytes(StandardCharsets.UTF_8);
    return Bytes.wrap(ByteBuffer.allocate(1 + text.length).put((byte) kind).put(text).array());
  }

  public static Bytes election(long index, int ordinal) {
    return Bytes.wrap(
        ByteBuffer.allocate(11).put((byte) 'x').putLong(index).putShort((short) ordinal).array());
  }

  public static Bytes term(long epoch, long term) {
    return key('t', epoch, term);
  }

  public static Bytes collection(String name) {
    return key('c', name);
  }

  public static Bytes alias(String name) {
    return key('a', name);
  }

  public static Bytes dropped(long collection) {
    return key('g', collection);
  }

  public static Bytes documentCount(long collection) {
    return key('n', collection);
  }

  /**
   * Returns whether the key belongs to a document record, and thus starts with a {@link #documents}
   * prefix.
   */
  public static boolean isDocument(Bytes key) {
    return key.array()[0] == 'd';
  }

  /** Returns the prefix of a collection's document records. */
  public static Bytes documents(long collection) {
    return key('d', collection);
  }

  /** Returns the prefix of all field index records of a collection. */
  public static Bytes fieldIndexes(long collection) {
    return key('i', collection);
  }

  /** Returns the prefix of the records of the field index at the given position. */
  public static Bytes fieldIndex(long collection, int position) {
    return fieldIndexes(collection).concat(Bytes.wrap(new byte[] {(byte) position}));
  }

  public static Bytes indexTask(long collection, int position) {
    return key('b', collection).concat(Bytes.wrap(new byte[] {(byte) position}));
  }

  /** Returns the prefix of a collection's records that map vector hashes to document IDs. */
  public static Bytes documentsByVector(long collection) {
    return key('v', collection);
  }

  /** Returns the prefix of the records that list the documents with the given vector. */
  public static Bytes documentsByVector(long collection, Hash128 vector) {
    return documentsByVector(collection).concat(Bytes.wrap(vector.bytes()));
  }

  /** Returns the prefix of a collection's vector records. */
  public static Bytes vectors(long collection) {
    return Bytes.wrap(ByteBuffer.allocate(8).putLong(collection).array());
  }

  private static Bytes key(char kind, long number) {
    return Bytes.wrap(ByteBuffer.allocate(9).put((byte) kind).putLong(number).array());
  }

  private static Bytes key(char kind, long first, long second) {
    return Bytes.wrap(
        ByteBuffer.allocate(17).put((byte) kind).putLong(first).putLong(second).array());
  }
}
