package io.quorate.chaos;

/**
 * Selects the size of a test, such as its number of iterations. Tests are small by default, and run
 * at full scale with {@code -Dquorate.full=true}.
 */
public final class TestScale {
  private static final boolean FULL = Boolean.getBoolean("quorate.full");

  private TestScale() {}

  public static boolean isFull() {
    return FULL;
  }

  public static int of(int reduced, int full) {
    return FULL ? full : reduced;
  }

  public static long of(long reduced, long full) {
    return FULL ? full : reduced;
  }
}
