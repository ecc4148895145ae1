package io.quorate.history;

/**
 * The version that the store assigned to a value, which orders the values of one key. It is written
 * as {@code [generation, number]}, or as just the number if the generation is 0.
 *
 * @param generation a number that increases when a deleted key is created again; in Quorate, the
 *     create revision
 * @param number a number that increases with every write within a generation
 */
public record Version(long generation, long number) implements Comparable<Version> {
  @Override
  public int compareTo(Version other) {
    var order = Long.compare(generation, other.generation);
    return order != 0 ? order : Long.compare(number, other.number);
  }

  /**
   * Returns the version that precedes this one. Its number is 0 if this version created the key.
   */
  public Version previous() {
    return new Version(generation, number - 1);
  }

  /**
   * Returns whether this version matches {@code expected}, in which a component of 0 is a wildcard.
   * The version of an absent key (number 0) never matches.
   */
  public boolean satisfies(Version expected) {
    return number > 0
        && (expected.number == 0 || expected.number == number)
        && (expected.generation == 0 || expected.generation == generation);
  }

  /** Returns the version as it appears in a history file. */
  @Override
  public String toString() {
    return generation == 0 ? Long.toString(number) : "[" + generation + "," + number + "]";
  }
}
