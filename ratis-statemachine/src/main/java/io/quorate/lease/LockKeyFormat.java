package io.quorate.lease;

import io.quorate.command.Bytes;
import java.nio.charset.StandardCharsets;

/**
 * The format of a lock's keys: {@code NAME/.lock} for the holder, and {@code NAME/.waiters/LEASE}
 * for each waiter. Such a key takes part in the lock only while it is attached to a lease.
 */
public final class LockKeyFormat {
  public static final String HOLDER = "/.lock";
  public static final String WAITERS = "/.waiters/";
  public static final int MAX_VALUE_BYTES = 4096;

  private LockKeyFormat() {}

  /** Returns whether a key is the holder key or a waiter key of some lock. */
  public static boolean matches(Bytes key) {
    var text = new String(key.array(), StandardCharsets.ISO_8859_1);
    return text.endsWith(HOLDER) || text.contains(WAITERS);
  }
}
