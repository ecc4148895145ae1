package io.quorate.harness.load;

/** Determines when a load generator sends operations. */
public sealed interface SendSchedule {
  /** Returns the maximum number of operations that may be outstanding at once. */
  int maxOutstanding();

  /**
   * A closed loop, in which each caller sends its next operation when the previous one completes.
   */
  record Closed(int callers) implements SendSchedule {
    public Closed {
      if (callers < 1) {
        throw new IllegalArgumentException("caller count must be at least 1; found " + callers);
      }
    }

    @Override
    public int maxOutstanding() {
      return callers;
    }
  }

  /**
   * An open loop, in which operations are sent at a fixed rate regardless of whether earlier ones
   * have completed. Operations that would exceed the limit on outstanding operations are skipped
   * and counted as not sent.
   *
   * @param rate the number of operations per second
   */
  record Open(double rate, int maxOutstanding) implements SendSchedule {
    public Open {
      if (!(rate > 0)) {
        throw new IllegalArgumentException("rate must be positive; found " + rate);
      }
      if (maxOutstanding < 1) {
        throw new IllegalArgumentException(
            "the limit on outstanding operations must be at least 1; found " + maxOutstanding);
      }
    }
  }
}
