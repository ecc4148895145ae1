package io.quorate.cli.data;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.cli.Terminal;
import io.quorate.cli.output.Output;
import io.quorate.client.Bytes;
import io.quorate.client.WatchEvent;
import io.quorate.json.Json;
import io.quorate.server.http.route.ApiJson;
import io.quorate.server.http.v1.WatchEventSource.WatchChange;
import io.quorate.server.http.v1.WatchEventSource.WatchMark;
import java.time.Duration;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Prints the events of a watch, and finally the cursor after the last printed event. {@link #stop}
 * may be called from a shutdown hook while another thread prints.
 */
final class WatchPrinter {
  /** How long {@link #stop} waits for a line, which never completes if stdout is a full pipe. */
  private static final Duration LINE_TIMEOUT = Duration.ofSeconds(1);

  private final Terminal terminal;
  private final Output output;
  private final ByteEncodingOptions encoding;
  private final boolean keysOnly;
  private final boolean progress;
  private final ReentrantLock printing = new ReentrantLock();
  private final AtomicBoolean stopped = new AtomicBoolean();
  private volatile String cursor;
  private long changes;

  WatchPrinter(
      Terminal terminal,
      Output output,
      ByteEncodingOptions encoding,
      boolean keysOnly,
      boolean progress,
      String cursor) {
    this.terminal = terminal;
    this.output = output;
    this.encoding = encoding;
    this.keysOnly = keysOnly;
    this.progress = progress;
    this.cursor = cursor;
  }

  /** Returns the number of printed events other than markers. */
  long changes() {
    return changes;
  }

  void print(WatchEvent event) {
    printing.lock();
    try {
      if (stopped.get()) return;
      if (progress || event.type() != WatchEvent.Type.PROGRESS) {
        output.line(output.json() ? ApiJson.toText(json(event)) : line(event));
      }
      if (!terminal.out().checkError()) cursor = event.cursor();
      if (!isMarker(event)) changes++;
    } finally {
      printing.unlock();
    }
  }

  /** Prints the cursor to stderr, and suppresses all later events. Only the first call prints. */
  void stop() {
    if (stopped.getAndSet(true)) return;
    if (Uninterruptibles.tryLockUninterruptibly(printing, LINE_TIMEOUT)) printing.unlock();
    terminal
        .err()
        .println(
            output.json()
                ? Json.text(Json.fields().add("cursor", cursor))
                : "To resume, use --cursor " + cursor);
  }

  private static boolean isMarker(WatchEvent event) {
    return event.type() == WatchEvent.Type.PROGRESS
        || event.type() == WatchEvent.Type.SNAPSHOT_COMPLETE;
  }

  private boolean hasValue(WatchEvent event) {
    return event.type() == WatchEvent.Type.PUT && !keysOnly;
  }

  private String line(WatchEvent event) {
    var line = new StringJoiner("\t").add(Long.toString(event.revision())).add(event.type().name());
    event
        .kv()
        .ifPresent(
            kv -> line.add(hasValue(event) ? encoding.line(kv) : encoding.keyLine(kv.key())));
    event
        .document()
        .ifPresent(document -> {
          line.add(TsvEscaper.escape(Bytes.utf8(document.id())));
          if (hasValue(event)) {
            line.add(TsvEscaper.escapeControls(Json.text(document.metadata())));
          }
        });
    if (event.previous().isPresent()) {
      if (!hasValue(event)) line.add("");
      line.add(encoding.valueLine(event.previous().get().value()));
    }
    if (isMarker(event)) line.add(event.cursor());
    return line.toString();
  }

  private Record json(WatchEvent event) {
    if (isMarker(event)) {
      var type = event.type().name().toLowerCase(Locale.ROOT);
      return new WatchMark(type, Long.toString(event.revision()), null, event.cursor());
    }
    var message =
        io.quorate.proto.v1.WatchEvent.newBuilder()
            .setType(io.quorate.proto.v1.WatchEvent.Type.valueOf(event.type().name()))
            .setRevision(event.revision())
            .setLastInTransaction(event.lastInTransaction())
            .setSnapshot(event.snapshot())
            .setCursor(event.cursor());
    event.kv().map(ApiRecords::encode).ifPresent(message::setKv);
    event.previous().map(ApiRecords::encode).ifPresent(message::setPrevious);
    event.document().map(ApiRecords::encode).ifPresent(message::setDocument);
    return WatchChange.of(message.build(), keysOnly);
  }
}
