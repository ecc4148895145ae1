package io.quorate.client;

import io.quorate.client.internal.Ranges;
import io.quorate.client.internal.WrappedValue;
import java.util.List;
import java.util.Locale;

/**
 * Specifies the condition that a write must meet before it is acknowledged. Use the constants or
 * {@link #members(int)}. Immutable.
 *
 * <p>If a write is committed but does not meet its write concern before the timeout, the call
 * throws {@link ConcernNotMetException}.
 */
public final class WriteConcern extends WrappedValue {

  /** Selects the members that must store a write before it is acknowledged. */
  public enum Kind {
    /**
     * Waits for as many members as the cluster's replication mode requires: a majority in consensus
     * mode, or the configured write quorum in primary-replica mode.
     */
    DEFAULT,
    /** Waits until a majority has stored the write and the leader has applied it. */
    MAJORITY,
    /**
     * Waits until every voter and learner has fsynced the write. This excludes witnesses (voters
     * that store no data) and new members that are still catching up to become voters.
     */
    ALL,
    /** Waits until a given number of members, including the leader, have fsynced the write. */
    MEMBERS,
    /**
     * Requires only that the leader has fsynced the write, so the write may be rolled back. This is
     * a minimum: the cluster may still wait for more members.
     */
    LOCAL,
    /**
     * Behaves like {@link #DEFAULT}, but always waits until the write is committed. With the
     * default, the leader may acknowledge a put {@linkplain PutResult#tentative before committing
     * it} in async replication mode.
     */
    COMMITTED
  }

  /**
   * Waits for as many members as the cluster's replication mode requires; see {@link Kind#DEFAULT}.
   */
  public static final WriteConcern DEFAULT = new WriteConcern(Kind.DEFAULT, 0, false);

  /** Waits for a majority of the members; see {@link Kind#MAJORITY}. */
  public static final WriteConcern MAJORITY = new WriteConcern(Kind.MAJORITY, 0, false);

  /** Waits for all members; see {@link Kind#ALL}. */
  public static final WriteConcern ALL = new WriteConcern(Kind.ALL, 0, false);

  /** Requires only that the leader has stored the write; see {@link Kind#LOCAL}. */
  public static final WriteConcern LOCAL = new WriteConcern(Kind.LOCAL, 0, false);

  /**
   * Requires only that the primary has stored the write; another name for {@link #LOCAL}. Except in
   * {@code async} mode, the write still waits for the cluster's write quorum.
   */
  public static final WriteConcern PRIMARY = LOCAL;

  /** Waits until the write is committed; see {@link Kind#COMMITTED}. */
  public static final WriteConcern COMMITTED = new WriteConcern(Kind.COMMITTED, 0, false);

  private WriteConcern(Kind kind, int members, boolean applied) {
    super(new Content(kind, members, applied));
  }

  private record Content(Kind kind, int members, boolean applied) {}

  /** Returns the members that must store the write. */
  public Kind kind() {
    return ((Content) content).kind();
  }

  /** Returns the number of members for {@link Kind#MEMBERS}, and 0 for any other kind. */
  public int members() {
    return ((Content) content).members();
  }

  /** Returns whether those members must also have applied the write. */
  public boolean applied() {
    return ((Content) content).applied();
  }

  /**
   * Returns a write concern that waits until a number of members have fsynced the write. A count of
   * 2 corresponds to semi-synchronous replication.
   *
   * @param members the number of members including the leader, from 1 to the number of members that
   *     store data
   * @throws IllegalArgumentException if the number is less than 1
   */
  public static WriteConcern members(int members) {
    return new WriteConcern(Kind.MEMBERS, Ranges.atLeast("members", members, 1), false);
  }

  /**
   * {@return a copy that waits until the required members have also applied the write, not just
   * stored it}
   */
  public WriteConcern withApplied() {
    return new WriteConcern(kind(), members(), true);
  }

  /**
   * Parses a write concern, ignoring case.
   *
   * @param text {@code "default"}, {@code "committed"}, {@code "local"} (or {@code "primary"}),
   *     {@code "majority"}, {@code "all"} or a number of members, optionally followed by {@code
   *     ":applied"}
   * @throws IllegalArgumentException if the input is not a valid write concern; the message
   *     suggests the closest one
   */
  public static WriteConcern parse(String text) {
    var colon = text.indexOf(':');
    var name = (colon < 0 ? text : text.substring(0, colon)).toLowerCase(Locale.ROOT);
    if (colon >= 0 && !text.substring(colon + 1).equalsIgnoreCase("applied")) {
      throw UnknownNameErrors.exception(
          "concern suffix", text.substring(colon + 1), List.of("applied"));
    }
    var concern = parseKind(name);
    return colon < 0 ? concern : concern.withApplied();
  }

  private static WriteConcern parseKind(String name) {
    if (!name.isEmpty() && name.length() < 6 && name.chars().allMatch(c -> c >= '0' && c <= '9')) {
      return members(Integer.parseInt(name));
    }
    return switch (name) {
      case "default" -> DEFAULT;
      case "committed" -> COMMITTED;
      case "majority" -> MAJORITY;
      case "all" -> ALL;
      case "local", "primary" -> LOCAL;
      default ->
          throw UnknownNameErrors.exception(
              "concern",
              name,
              List.of("default", "committed", "local", "primary", "majority", "all", "2"));
    };
  }

  @Override
  public String toString() {
    var name =
        kind() == Kind.MEMBERS
            ? Integer.toString(members())
            : kind().name().toLowerCase(Locale.ROOT);
    return applied() ? name + ":applied" : name;
  }
}
