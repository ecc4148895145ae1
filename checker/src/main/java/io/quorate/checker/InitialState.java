package io.quorate.checker;

/** What registers held before the history began. */
public enum InitialState {
  /** Nothing: the keys did not exist. Jepsen's convention. */
  ABSENT,
  /** Anything: the program met keys that others had written. */
  UNKNOWN
}
