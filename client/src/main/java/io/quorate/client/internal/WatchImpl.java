package io.quorate.client.internal;

import io.quorate.client.QuorateException;
import io.quorate.client.Watch;
import io.quorate.client.WatchEvent;
import java.time.Duration;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Lets an application thread pull the events of a watch. */
record WatchImpl(WatchCall call) implements Watch {
  @Override
  public Iterator<WatchEvent> iterator() {
    return new Iterator<>() {
      // This keeps the promise of hasNext if another thread closes the watch after it.
      private @Nullable WatchEvent next;

      @Override
      public boolean hasNext() {
        next = await(Long.MAX_VALUE);
        return next != null;
      }

      @Override
      public WatchEvent next() {
        var current = await(Long.MAX_VALUE);
        var event = current == null ? next : current;
        next = null;
        if (event == null) {
          throw new NoSuchElementException("the watch is closed");
        }
        call.buffer.markDelivered(event);
        return event;
      }
    };
  }

  @Override
  public Optional<WatchEvent> poll(Duration timeout) {
    var event = Optional.ofNullable(await(Math.max(0, TimeUnit.NANOSECONDS.convert(timeout))));
    event.ifPresent(call.buffer::markDelivered);
    return event;
  }

  private @Nullable WatchEvent await(long nanos) {
    try {
      return call.buffer.await(nanos);
    } catch (InterruptedException e) {
      throw WatchCall.interrupted();
    } catch (QuorateException failure) {
      throw ClientContext.withCallerStack(failure);
    }
  }

  @Override
  public String cursor() {
    return call.cursor();
  }

  @Override
  public void close() {
    call.close();
  }
}
