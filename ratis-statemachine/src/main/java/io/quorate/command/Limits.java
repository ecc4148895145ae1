package io.quorate.command;

import io.quorate.proto.OperationInfo;
import java.util.regex.Pattern;

/**
 * The hard limits of the log format. They are the same on all nodes, because they affect how
 * entries are applied. A node's configuration may lower the value size that it accepts from
 * clients, but cannot raise it.
 */
public final class Limits {
  public static final int KEY_BYTES = 16 * 1024;
  public static final int VALUE_BYTES = 1536 * 1024;
  public static final int DOCUMENT_BYTES = 1024 * 1024;

  /**
   * The maximum number of commands in a log entry. Server-generated lease and session IDs depend on
   * this limit: an ID is {@code logIndex * ENTRY_COMMANDS + position}, where position is the
   * command's position in the entry.
   */
  public static final int ENTRY_COMMANDS = 4096;

  /**
   * The maximum encoded size of a new log entry. It leaves room for Raft's header within 4 MiB, the
   * largest record that Ratis writes and reads.
   */
  public static final int ENTRY_BYTES = 4 * 1024 * 1024 - 1024;

  /**
   * The maximum number of operations in a transaction, counting the compares and both branches at
   * every level.
   */
  public static final int TRANSACTION_OPERATIONS = 16_384;

  /**
   * The maximum number of levels of nested transactions, including the outermost. With the deepest
   * document or filter, a log entry must stay within protobuf's limit of 100 nested messages.
   */
  public static final int TRANSACTION_DEPTH = OperationInfo.MAX_DEPTH;

  /** The size that each record of a range adds to a result, apart from its key and value. */
  public static final long RECORD_OVERHEAD_BYTES = 128;

  /** The maximum number of rolled-back requests that one transaction restores. */
  public static final int REPLAYED_REQUESTS = 256;

  /** The maximum total size of the keys and values in a transaction. */
  public static final int TRANSACTION_REQUEST_BYTES = 3584 * 1024;

  /** The maximum size of a batch of documents, and normally of the records that a write returns. */
  public static final int TRANSACTION_BYTES = 2 * 1024 * 1024;

  /**
   * The maximum number of keys that one command deletes, whether for a range delete or for removing
   * a lease or session. Larger deletions are split across several commands.
   */
  public static final int KEYS_PER_CHUNK = 1000;

  /**
   * The maximum number of documents in an operation, or in all operations of a transaction
   * combined.
   */
  public static final int DOCUMENTS = 1000;

  /** The maximum number of collections, which bounds the memory that a node needs for them. */
  public static final int COLLECTIONS = 10_000;

  public static final int DOCUMENT_ID_BYTES = 512;
  public static final int FIELD_NAME_BYTES = 256;

  /** The maximum number of objects and lists that enclose a value within a metadata field. */
  public static final int METADATA_DEPTH = 16;

  /** The maximum number of paths that one update sets and removes. */
  public static final int UPDATE_PATHS = 1000;

  public static final int EMBEDDER_URL_BYTES = 2048;

  /** The maximum number of values in a list-valued metadata field. */
  public static final int LIST_VALUES = 1000;

  /**
   * The maximum number of metadata and filter values in a write. A list counts as one value plus
   * its elements. The limit is checked only when a write is proposed.
   */
  public static final int WRITE_VALUES = 100_000;

  /**
   * The maximum number of values that a document may have in the indexed fields of its collection.
   */
  public static final int INDEXED_VALUES = 256;

  /** The maximum number of dimensions of a vector. */
  public static final int DIMENSION = 4096;

  /** The maximum size of the candidate list of a graph search. */
  public static final int CANDIDATES = 10_000;

  /** The maximum number of metadata fields per collection that can have a secondary index. */
  public static final int FIELD_INDEXES = 16;

  /**
   * The maximum number of metadata fields per collection that can be indexed for full-text search.
   */
  public static final int TEXT_FIELDS = 16;

  /** The maximum length of a full-text query, in characters. */
  public static final int QUERY_TEXT_CHARS = 4096;

  public static final long LEASE_TTL_MIN_MS = 1_000;
  public static final long LEASE_TTL_MAX_MS = 31L * 24 * 3600 * 1000;

  /** etcd's limit, which applies to the log. The clients, HTTP and the CLI keep the lower one. */
  public static final long LOGGED_LEASE_TTL_MAX_MS = 9_000_000_000_000L;

  /** The maximum time to live of a key, which is 10 years. */
  public static final long KEY_TTL_MAX_MS = 3653L * 24 * 3600 * 1000;

  public static final int CLIENT_NAME_BYTES = 256;

  /** The maximum length of the name of a user or role. */
  public static final int AUTH_NAME_CHARS = 64;

  /**
   * The names of users. "." and ".." cannot be a segment of a URL path, and the prefixes "node:"
   * and "mirror:" identify those callers in logs.
   */
  public static final Pattern USER_NAME =
      Pattern.compile("(?!\\.\\.?$|node:|mirror:)[A-Za-z0-9._@:-]{1," + AUTH_NAME_CHARS + "}");

  public static final int ALIASES = 10_000;
  public static final int COLLECTION_ALIASES = 16;

  /** The maximum number of aliases and embedders that one write uses. */
  public static final int CONDITIONS = 100;

  public static final int FENCE_TTL_MAX_MS = 10_000;

  public static final int USERS = 10_000;
  public static final int ROLES = 1000;
  public static final int TOKENS = 10_000;
  public static final int USER_ROLES = 100;
  public static final int ROLE_GRANTS = 1000;
  public static final int GRANT_PREFIX_BYTES = 4096;

  /** The maximum encoded size of one change to the access control policy. */
  public static final int AUTH_CHANGE_BYTES = 1024 * 1024;

  /**
   * The maximum encoded size of the access control policy. It bounds the work of a change, and lets
   * the policy fit in a gRPC message of the default maximum size.
   */
  public static final int AUTH_POLICY_BYTES = 3 * 1024 * 1024;

  private Limits() {}

  /** Throws {@link InvalidCommandException} unless a field is within an inclusive range. */
  public static void check(String name, long value, long min, long max) {
    if (value < min || value > max) {
      throw new InvalidCommandException(outOfRange(name, min, max, value));
    }
  }

  /** Returns the message with which every interface rejects a duration, a size or a count. */
  public static String outOfRange(String name, Object min, Object max, Object found) {
    return name + " must be from " + min + " to " + max + "; found " + found;
  }
}
