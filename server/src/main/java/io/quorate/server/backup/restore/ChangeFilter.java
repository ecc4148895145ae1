package io.quorate.server.backup.restore;

import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.DocumentOperation;
import io.quorate.command.KvOperation;
import io.quorate.command.LeaseOperation;

/**
 * Selects the changes to a key, to the keys with a prefix, to a document or to a collection.
 *
 * @param collection the collection, or empty for keys
 * @param key the key or document ID, or its prefix
 */
public record ChangeFilter(String collection, Bytes key, boolean isPrefix) {
  /** Returns whether a change is selected. Dropping a collection affects all its documents. */
  boolean matches(LoggedEntry.Change change) {
    return change.collection().equals(collection)
        && (change.action().equals("drop") || matchesKey(change.key()));
  }

  /** Returns false if a command cannot make a selected change, whatever the state is. */
  boolean mayMatch(Command command) {
    boolean keys = collection.isEmpty();
    return switch (command) {
      case KvOperation.Put put -> keys && matchesKey(put.key());
      case KvOperation.Delete delete -> keys && matchesKey(delete.key());
      case KvOperation.DeleteRange _,
          LeaseOperation.Revoke _,
          Command.ExpireLeases _,
          Command.ExpireKeys _ ->
          keys;
      case KvOperation.Transaction _ -> true;
      case DocumentOperation _ -> !keys;
      default -> false;
    };
  }

  private boolean matchesKey(Bytes candidate) {
    return isPrefix ? candidate.startsWith(key) : candidate.equals(key);
  }
}
