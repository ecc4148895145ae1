package io.quorate.server.backup.restore;

import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Operation;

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
    if (!(command instanceof ClientOperation(Operation operation))) {
      return keys
          && (command instanceof Command.ExpireLeases || command instanceof Command.ExpireKeys);
    }
    OperationInfo info = OperationInfo.of(operation);
    return switch (info.scope()) {
      case KEYS -> keys && info.keys().stream().map(Bytes::copyOf).anyMatch(this::matchesKey);
      case KEY_RANGE -> keys;
      case LEASE -> keys && info.effect() == OperationInfo.Effect.DELETE;
      case DOCUMENTS, COLLECTION -> !keys;
      case TRANSACTION -> true;
      case SESSION, HISTORY -> false;
    };
  }

  private boolean matchesKey(Bytes candidate) {
    return isPrefix ? candidate.startsWith(key) : candidate.equals(key);
  }
}
