package io.quorate.client;

import static io.quorate.client.internal.Ranges.atLeast;

import io.quorate.client.internal.WrappedValue;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.Precondition;

/** Specifies the options of a delete. Start from {@link #defaults}. Immutable. */
public final class DeleteOptions extends WrappedValue {
  private static final DeleteOptions DEFAULTS = new DeleteOptions(Delete.newBuilder());

  private DeleteOptions(Delete.Builder message) {
    super(message.build());
  }

  Delete message() {
    return (Delete) content;
  }

  private Precondition.Builder condition() {
    return message().getPrecondition().toBuilder();
  }

  private DeleteOptions with(Precondition.Builder condition) {
    var delete = message().toBuilder().setPrecondition(condition);
    // The server rejects an empty precondition.
    return new DeleteOptions(
        delete.getPrecondition().getSerializedSize() == 0 ? delete.clearPrecondition() : delete);
  }

  /** {@return options for an unconditional delete that does not return the deleted record} */
  public static DeleteOptions defaults() {
    return DEFAULTS;
  }

  /**
   * Returns a copy that deletes only if the key has not changed since it was read. Unlike {@link
   * #ifVersion}, this also detects a key that was deleted and created again, or restored from a
   * backup.
   *
   * @param current the key's record, as returned by an earlier read
   */
  public DeleteOptions ifUnchanged(KeyValue current) {
    return with(PutOptions.unchanged(condition(), current));
  }

  /**
   * Returns a copy that deletes only if the key has the given revision. This is the recommended
   * form of compare-and-set, because a revision is not reused when a key is deleted and created
   * again, or when the cluster is restored from a backup.
   *
   * @param revision the expected {@link KeyValue#revision}, at least 1
   * @throws IllegalArgumentException if the revision is less than 1
   */
  public DeleteOptions ifRevision(long revision) {
    return with(condition().setRevision(atLeast("revision", revision, 1)));
  }

  /**
   * Returns a copy that deletes the key only if it has the given version.
   *
   * @param version the expected version, at least 1
   * @throws IllegalArgumentException if the version is less than 1
   */
  public DeleteOptions ifVersion(long version) {
    return with(condition().setVersion(atLeast("version", version, 1)));
  }

  /**
   * Returns a copy that deletes the key only if it was created at the given revision. This detects
   * a key that was deleted and created again.
   *
   * @param revision the expected {@link KeyValue#createRevision}; 0 means any
   * @throws IllegalArgumentException if the revision is negative
   */
  public DeleteOptions ifCreateRevision(long revision) {
    return with(condition().setCreateRevision(atLeast("revision", revision, 0)));
  }

  /** {@return a copy that requests the deleted record in the result} */
  public DeleteOptions withReturnPrevious() {
    return new DeleteOptions(message().toBuilder().setReturnPrevious(true));
  }
}
