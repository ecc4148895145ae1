package io.quorate.testing;

/**
 * Selects the size of a test, such as its number of iterations. Tests run at their regular size,
 * except with {@code -Dquorate.full=true}, and in the default tier ({@code -Dquorate.tier=default})
 * if they have a quick size.
 */
public final class TestScale {
  private static final boolean FULL = Boolean.getBoolean("quorate.full");
  private static final boolean QUICK = "default".equals(System.getProperty("quorate.tier"));

  private TestScale() {}

  public static boolean isFull() {
    return FULL;
  }

  public static int of(int quick, int regular, int full) {
    return of(QUICK ? quick : regular, full);
  }

  public static int of(int regular, int full) {
    return FULL ? full : regular;
  }

  public static long of(long regular, long full) {
    return FULL ? full : regular;
  }
}
