package io.quorate.server.http;

import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.concurrent.CoalescingSerialTask;
import io.quorate.server.http.route.ApiJson;
import io.quorate.server.http.route.EventSource;
import io.quorate.server.rpc.AsyncCalls;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Queue;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.util.Callback;

/**
 * Writes an {@link EventSource} to a response as server-sent events. It takes more events only
 * after the previous write has completed, so a slow client holds one small batch and no thread.
 * Jetty's idle timeout fails a write that makes no progress, which ends the stream.
 */
final class EventStreamWriter {
  static final String MEDIA_TYPE = "text/event-stream";

  /** The size of a write. A batch of events ends when it reaches this size. */
  private static final int WRITE_BYTES = 32 << 10;

  private final EventSource source;
  private final Content.Sink response;
  private final HttpErrors errors;
  private final RequestMemoryLimiter.Reservation memory;
  private final Callback callback;
  private final Queue<ByteBuffer> unsent = new ArrayDeque<>();
  private final CoalescingSerialTask task = new CoalescingSerialTask(AsyncCalls.SCANS, this::step);

  /** Whether {@link #unsent} ends with an error event, which is the last event of a stream. */
  private boolean failed;

  /** Whether a write is in progress. It stays true after the last write, or one that failed. */
  private volatile boolean writing;

  /**
   * Creates a writer that owns the source.
   *
   * @param callback completed when the stream has ended, after the source has been closed
   */
  EventStreamWriter(
      EventSource source,
      Content.Sink response,
      HttpErrors errors,
      RequestMemoryLimiter.Reservation memory,
      Callback callback) {
    this.source = source;
    this.response = response;
    this.errors = errors;
    this.memory = memory;
    this.callback = Callback.from(source::close, callback);
  }

  void start() {
    source.onAvailable(this::wake);
    wake();
  }

  private void wake() {
    if (!writing) {
      task.signal();
    }
  }

  private void step() {
    if (writing) {
      return;
    }
    if (unsent.isEmpty()) {
      takeBatch();
    }
    ByteBuffer chunk = unsent.poll();
    if (chunk != null) {
      writing = true;
      boolean last = failed && unsent.isEmpty();
      response.write(last, chunk, last ? callback : Callback.from(this::resume, callback::failed));
    }
  }

  private void resume() {
    writing = false;
    task.signal();
  }

  private void takeBatch() {
    memory.resize(0);
    StringBuilder batch = new StringBuilder();
    try {
      while (batch.length() < WRITE_BYTES) {
        EventSource.Event event = source.poll();
        if (event == null) {
          break;
        }
        String text = format(event);
        memory.grow(text.length());
        batch.append(text);
      }
    } catch (RuntimeException e) {
      failed = true;
      batch.append(format(new EventSource.Event("error", "", errors.toFailure(e))));
    }
    byte[] bytes = batch.toString().getBytes(StandardCharsets.UTF_8);
    memory.resize(bytes.length);
    for (int offset = 0; offset < bytes.length; offset += WRITE_BYTES) {
      unsent.add(ByteBuffer.wrap(bytes, offset, Math.min(WRITE_BYTES, bytes.length - offset)));
    }
  }

  /**
   * Formats an event. JSON escapes line breaks, so the data always fits on one line.
   *
   * <p>The ID comes last, because some clients adopt it as soon as they read it. If it came first,
   * they would skip an event whose data was cut off by a disconnection.
   */
  private static String format(EventSource.Event event) {
    String id = event.id().isEmpty() ? "" : "id: " + event.id() + "\n";
    return "event: " + event.name() + "\ndata: " + ApiJson.toText(event.data()) + "\n" + id + "\n";
  }
}
