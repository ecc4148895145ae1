package io.quorate.client;

import java.util.Optional;

/**
 * A put that took effect, or is tentative.
 *
 * @param previous what the put replaced, when it was asked for and there was one
 * @param tentative only the elected leader is known to have the put (mode {@code async} with
 *     automatic fail-over). If a fail-over loses it, a later call throws {@link WriteLostException}
 */
public record PutResult(
    long version,
    long createIndex,
    Optional<KeyValue> previous,
    WriteInfo write,
    boolean tentative) {

  /** Of a put that took effect. */
  public PutResult(long version, long createIndex, Optional<KeyValue> previous, WriteInfo write) {
    this(version, createIndex, previous, write, false);
  }

  /**
   * Of the key now.
   *
   * @throws IllegalStateException when the put is tentative
   */
  @Override
  public long version() {
    return known(version, "version");
  }

  /**
   * The log index at which the key was created.
   *
   * @throws IllegalStateException when the put is tentative
   */
  @Override
  public long createIndex() {
    return known(createIndex, "create index");
  }

  /** A precondition would take 0 for "absent", or for no condition. */
  private long known(long value, String name) {
    if (tentative) {
      throw new IllegalStateException(
          "the put is tentative, so its "
              + name
              + " is not known: put with withConcern(WriteConcern.COMMITTED), or read the key");
    }
    return value;
  }
}
