package io.quorate.checker;

/** The assumed state of the registers at the start of a history. */
public enum InitialState {
  /** No key exists. This is Jepsen's convention. */
  ABSENT,
  /** Keys may hold any value, because other clients may have written them earlier. */
  UNKNOWN
}
