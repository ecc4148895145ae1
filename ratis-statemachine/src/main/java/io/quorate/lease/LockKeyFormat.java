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

  /** Returns the name of the lock that a key belongs to, or an empty string if there is none. */
  static String nameOf(Bytes key) {
    if (!matches(key) || !key.toByteString().isValidUtf8()) {
      return "";
    }
    String text = key.utf8();
    int waiters = text.indexOf(WAITERS);
    return text.substring(0, waiters >= 0 ? waiters : text.length() - HOLDER.length());
  }
}
