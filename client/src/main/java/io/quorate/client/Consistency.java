package io.quorate.client;

import io.quorate.client.internal.DurationText;
import io.quorate.client.internal.Ranges;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Specifies how fresh the data of a read must be. {@link ReadPreference} selects the node that
 * serves the read, and can be combined with any consistency level. Immutable.
 */
public sealed interface Consistency {
  /**
   * Guarantees that a read on any node sees every write that was acknowledged with a majority or
   * stronger write concern before the read started.
   */
  Consistency LINEARIZABLE = new Plain("linearizable");

  /**
   * Behaves like {@link #LINEARIZABLE}, except that reads rely on a leader lease. Around a leader
   * change or a process pause, a read may therefore be stale for up to the configured minimum
   * election timeout.
   */
  Consistency LEASE = new Plain("lease");

  /** Guarantees read-your-writes and monotonic reads within this client. */
  Consistency SESSION = new Plain("session");

  /** Returns the node's local data immediately, however stale it is. */
  Consistency EVENTUAL = new Plain("eventual");

  /** Returns a level at which reads see at least the state that a token identifies. */
  static Consistency atLeast(ConsistencyToken token) {
    return new AtLeast(token);
  }

  /**
   * Returns a level at which reads see data of a bounded age. If no node can guarantee the bound,
   * the read fails with {@link StalenessNotMetException}.
   *
   * @param staleness the maximum age of the data, from 1 millisecond to 24 days
   * @throws IllegalArgumentException if the bound is out of range
   */
  static Consistency bounded(Duration staleness) {
    return new Bounded(staleness);
  }

  /**
   * Represents a consistency level without parameters. Use the constants of {@link Consistency}
   * instead of creating instances.
   *
   * @param name the name of the level, as accepted by {@link Consistency#parse}
   */
  record Plain(String name) implements Consistency {
    @Override
    public String toString() {
      return name;
    }
  }

  /**
   * Represents the level that {@link Consistency#atLeast} returns.
   *
   * @param token the oldest state that a read may see
   */
  record AtLeast(ConsistencyToken token) implements Consistency {
    @Override
    public String toString() {
      return "at-least:" + token;
    }
  }

  /**
   * Represents the level that {@link Consistency#bounded} returns.
   *
   * @param staleness the maximum age of the data, from 1 millisecond to 24 days
   */
  record Bounded(Duration staleness) implements Consistency {
    /**
     * Validates the staleness bound.
     *
     * @throws IllegalArgumentException if the bound is out of range
     */
    public Bounded {
      Ranges.timeout("staleness", staleness);
    }

    @Override
    public String toString() {
      return "bounded:" + DurationText.format(staleness);
    }
  }

  /**
   * Parses a consistency level.
   *
   * @param text {@code "linearizable"}, {@code "lease"}, {@code "session"}, {@code "eventual"}, a
   *     bound such as {@code "bounded:500ms"}, or {@code "at-least:TOKEN"}
   * @throws IllegalArgumentException if the input is not a valid level; the message suggests the
   *     closest one
   */
  static Consistency parse(String text) {
    var colon = text.indexOf(':');
    var name = (colon < 0 ? text : text.substring(0, colon)).toLowerCase(Locale.ROOT);
    Optional<String> argument =
        colon < 0 ? Optional.empty() : Optional.of(text.substring(colon + 1));
    return switch (name) {
      case "bounded" ->
          bounded(
              DurationText.parse(
                  argument.orElseThrow(() -> missingArgument("bounded:500ms", text))));
      case "at-least" ->
          atLeast(
              ConsistencyToken.parse(
                  argument.orElseThrow(() -> missingArgument("at-least:TOKEN", text))));
      default -> parsePlain(text);
    };
  }

  private static Consistency parsePlain(String text) {
    for (var plain : List.of(LINEARIZABLE, LEASE, SESSION, EVENTUAL)) {
      if (plain.toString().equalsIgnoreCase(text)) {
        return plain;
      }
    }
    throw UnknownNameErrors.exception(
        "consistency",
        text,
        List.of("linearizable", "lease", "session", "eventual", "bounded:500ms", "at-least:TOKEN"));
  }

  private static IllegalArgumentException missingArgument(String expected, String found) {
    return new IllegalArgumentException("expected " + expected + "; found \"" + found + "\"");
  }
}
