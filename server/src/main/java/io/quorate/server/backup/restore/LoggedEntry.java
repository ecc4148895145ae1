package io.quorate.server.backup.restore;

import io.quorate.command.Bytes;
import io.quorate.command.TermIndex;
import java.util.List;

/**
 * An archived log entry and its effects, as {@code quorate backup log} shows it. It contains the
 * names of keys and documents, but no values, document contents or credentials.
 *
 * @param wallMs the leader's wall-clock time, in milliseconds since the Unix epoch
 * @param operations the operations that match the query
 * @param otherOperations the number of operations in the entry that do not
 */
public record LoggedEntry(
    TermIndex position, long wallMs, List<Operation> operations, int otherOperations) {
  /**
   * One operation of an entry.
   *
   * @param user the user who sent it, or empty if the caller was not identified
   * @param client the name of the client's session, or empty if there was none
   * @param name the kind of operation, such as {@code delete-range}
   * @param note why the operation has no changes, such as a failed precondition; may be empty
   * @param changes the changes that match the query
   */
  public record Operation(
      String user, String client, String name, String note, List<Change> changes) {}

  /**
   * A change to a key, a document or a collection.
   *
   * @param action "put", "delete", "expire", "create", "alter" or "drop"
   * @param collection the collection, or empty for a key
   * @param key the key or the document's ID; empty if the collection itself was changed
   */
  public record Change(String action, String collection, Bytes key) {}
}
