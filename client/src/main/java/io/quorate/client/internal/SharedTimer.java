package io.quorate.client.internal;

import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One timer for all calls. Nearly every call is answered long before anything is due, and to set
 * and cancel a timer for each costs more than to look at all of them now and then. Only on the
 * loop.
 */
final class SharedTimer {
  /** Between two looks: so much may it be late, however many calls are due one after the other. */
  private static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private final ClientEventLoop loop;
  private final Runnable look;
  private @Nullable Future<?> timer;
  private boolean looking;

  /** Whether something is due, at {@link #at}. */
  private boolean awaited;

  private long at;
  private long restsUntil = System.nanoTime();

  /**
   * @param look deals with whatever is due, and says {@link #by} for what is next
   */
  SharedTimer(ClientEventLoop loop, Runnable look) {
    this.loop = loop;
    this.look = look;
  }

  /**
   * Something is due then.
   *
   * @param nanos on the scale of {@link System#nanoTime}
   */
  void by(long nanos) {
    if (!awaited || nanos - at < 0) {
      awaited = true;
      at = nanos;
      if (!looking) {
        set();
      }
    }
  }

  private void set() {
    awaited = false; // unless nothing goes wrong
    if (timer != null) {
      timer.cancel(false);
    }
    var now = System.nanoTime();
    timer = loop.schedule(this::ring, Math.max(at - now, restsUntil - now));
    awaited = true;
  }

  private void ring() {
    awaited = false;
    looking = true;
    try {
      look.run();
    } catch (Throwable bug) {
      by(System.nanoTime()); // somebody may not have been looked at
      throw bug;
    } finally {
      looking = false;
      restsUntil = System.nanoTime() + REST_NANOS;
      if (awaited) {
        set();
      }
    }
  }
}
