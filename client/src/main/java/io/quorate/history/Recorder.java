package io.quorate.history;

import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Writes a history of operations to a file as they happen. Call {@link #invoke} before sending an
 * operation, and complete the returned {@link RecordedOperation} once the outcome is known.
 * Thread-safe.
 *
 * <p>Callers never block: they add lines to a bounded queue, which a background thread writes. If a
 * completion does not fit in the queue, its operation stays open, which makes the history less
 * precise but still correct. A missing invocation would make the history incorrect, so in that case
 * the recorder drops the key. It marks the key in the file, and the checkers skip the key and
 * report that they did.
 *
 * <p>Timestamps come from {@link System#nanoTime}, so histories can be checked together only if
 * they were recorded on the same machine.
 */
public final class Recorder implements AutoCloseable {
  /**
   * The size above which a value is recorded as a hash. This keeps lines short, so that limiting
   * the number of queued lines also limits memory.
   */
  private static final int MAX_VALUE_BYTES = 1 << 10;

  /**
   * The maximum number of keys that can be marked as incompletely recorded. Beyond this, the
   * recorder marks all keys as incomplete.
   */
  private static final int MAX_DROPPED_KEYS = 10_000;

  private static final String END = "";

  private final RecorderOptions options;
  private final String session;
  private final Path file;
  private final BlockingQueue<String> lines;
  private final Thread writer;
  private final AtomicLong nextProcess = new AtomicLong();
  private final ConcurrentLinkedQueue<Long> idleProcesses = new ConcurrentLinkedQueue<>();
  private final Set<String> droppedKeys = ConcurrentHashMap.newKeySet();
  private final ConcurrentLinkedQueue<Optional<String>> pendingDropMarkers =
      new ConcurrentLinkedQueue<>();
  private final AtomicBoolean allKeysDropped = new AtomicBoolean();
  private final LongAdder recorded = new LongAdder();
  private final LongAdder unsampled = new LongAdder();
  private final LongAdder dropped = new LongAdder();
  private final LongAdder droppedCompletions = new LongAdder();
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile boolean failed;

  /** Starts a recorder that writes to {@code out}. The path is used only in error messages. */
  Recorder(Path file, String session, RecorderOptions options, BufferedWriter out) {
    this.file = file;
    this.session = session;
    this.options = options;
    lines = new ArrayBlockingQueue<>(options.capacity());
    writer = new Thread(() -> write(out), "quorate-history");
    writer.setDaemon(true);
    writer.start();
  }

  /**
   * Creates a history file and starts recording.
   *
   * @param session the session whose guarantees apply to all recorded operations; empty for none
   * @throws java.nio.file.FileAlreadyExistsException if the file exists, because mixing two
   *     histories would invalidate both
   */
  public static Recorder open(Path file, String session, RecorderOptions options)
      throws IOException {
    var out =
        Files.newBufferedWriter(
            file, StandardCharsets.UTF_8, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    return new Recorder(file, session, options, out);
  }

  /** Returns whether the given key is in the sample of recorded keys. */
  public boolean samples(String key) {
    return options.sampleRatio() >= 1
        || (mix(key.hashCode()) >>> 1) < options.sampleRatio() * (1L << 31);
  }

  /** Applies the MurmurHash3 finalizer, so that similar keys are sampled independently. */
  private static int mix(int hash) {
    var mixed = (hash ^ hash >>> 16) * 0x85ebca6b;
    mixed = (mixed ^ mixed >>> 13) * 0xc2b2ae35;
    return mixed ^ mixed >>> 16;
  }

  /**
   * Encodes a value for the history file. The value is hashed if it is large or if the options
   * require hashing.
   */
  public String value(byte[] bytes) {
    return options.hashValues() || bytes.length > MAX_VALUE_BYTES
        ? BytesEncoder.hashOf(bytes)
        : BytesEncoder.of(bytes);
  }

  /**
   * Records the invocation of an operation. Call this method before sending the request.
   *
   * @param f one of the constants of {@link OperationKind}
   * @param key the key, or null if the operation does not apply to a single key; such operations
   *     are always sampled
   * @param value the value that the operation writes, already encoded by {@link #value}
   * @return the handle for recording the completion
   */
  public RecordedOperation invoke(String f, @Nullable String key, @Nullable Object value) {
    return invoke(f, key, value, null);
  }

  /**
   * Records the invocation of a conditional write, which takes effect only if the key has the
   * version {@code expected}. A component of that version that is 0 matches any value.
   */
  public RecordedOperation invoke(
      String f, @Nullable String key, @Nullable Object value, @Nullable Version expected) {
    if (key != null && !samples(key)) {
      unsampled.increment();
      return RecordedOperation.NOT_RECORDED;
    }
    if (closed.get() || allKeysDropped.get() || (key != null && droppedKeys.contains(key))) {
      dropped.increment();
      return RecordedOperation.NOT_RECORDED;
    }
    var idleProcess = idleProcesses.poll();
    var process = idleProcess == null ? nextProcess.getAndIncrement() : idleProcess;
    var line = line(process, "invoke", f, key);
    value(line, value);
    if (expected != null) {
      line.append(",\"expected\":").append(expected);
    }
    if (offer(line)) {
      recorded.increment();
      return new RecordedOperation(this, process, f, key);
    }
    dropped.increment();
    dropKey(key);
    idleProcesses.add(process);
    return RecordedOperation.NOT_RECORDED;
  }

  /**
   * Records the completion of an operation and frees its Jepsen process ID for reuse. The ID is not
   * reused if the outcome is unknown or the completion could not be queued, because the history
   * then shows the operation as pending.
   */
  void complete(
      long process,
      String type,
      String f,
      @Nullable String key,
      boolean hasValue,
      @Nullable Object value,
      OperationCompletion completion) {
    var line = line(process, type, f, key);
    if (hasValue) {
      value(line, value);
    }
    completion.appendTo(line);
    if (!offer(line)) {
      droppedCompletions.increment();
    } else if (!type.equals("info")) {
      idleProcesses.add(process);
    }
  }

  private StringBuilder line(long process, String type, String f, @Nullable String key) {
    var line = new StringBuilder(160);
    line.append("{\"process\":").append(process).append(",\"type\":\"").append(type);
    line.append("\",\"f\":\"").append(f).append("\",\"key\":");
    JsonWriter.append(line, key);
    return line;
  }

  private static void value(StringBuilder line, @Nullable Object value) {
    JsonWriter.append(line.append(",\"value\":"), value);
  }

  /**
   * Adds the timestamp and queues the line, returning false if the queue is full or closed. The
   * timestamp is taken last, so that the lines of a process are in time order.
   */
  private boolean offer(StringBuilder line) {
    if (!session.isEmpty()) {
      JsonWriter.quote(line.append(",\"session\":"), session);
    }
    line.append(",\"time\":").append(System.nanoTime()).append('}');
    return !closed.get() && lines.offer(line.toString());
  }

  private void dropKey(@Nullable String key) {
    if (key == null || droppedKeys.size() >= MAX_DROPPED_KEYS) {
      if (allKeysDropped.compareAndSet(false, true)) {
        pendingDropMarkers.add(Optional.empty());
      }
    } else if (droppedKeys.add(key)) {
      pendingDropMarkers.add(Optional.of(key));
    }
  }

  public Statistics statistics() {
    return new Statistics(
        recorded.sum(), unsampled.sum(), dropped.sum(), droppedCompletions.sum(), failed);
  }

  private void write(BufferedWriter out) {
    try (out) {
      var line = take(out);
      while (!line.equals(END)) {
        out.write(line);
        out.write('\n');
        writeDropMarkers(out);
        line = take(out);
      }
      writeDropMarkers(out);
    } catch (Throwable failure) {
      failed = true;
      // The history file is incomplete after a write error, so treat all further operations as
      // dropped.
      allKeysDropped.set(true);
    }
  }

  /**
   * Returns the next line to write to the history file. If the queue is empty, flushes the file
   * before blocking, so that the file is complete whenever the recorder is idle.
   */
  private String take(BufferedWriter out) throws IOException, InterruptedException {
    var line = lines.poll();
    if (line == null) {
      out.flush();
      line = lines.take();
    }
    return line;
  }

  private void writeDropMarkers(BufferedWriter out) throws IOException {
    for (var key = pendingDropMarkers.poll(); key != null; key = pendingDropMarkers.poll()) {
      var process = nextProcess.getAndIncrement();
      var line = line(process, "invoke", OperationKind.DROPPED, key.orElse(null));
      out.write(line.append(",\"time\":").append(System.nanoTime()).append("}\n").toString());
    }
  }

  /**
   * Writes the queued lines and closes the file, even if the thread is interrupted. Operations that
   * have not completed remain open in the history. Calling this method again has no effect.
   *
   * @throws IOException if the file is incomplete, in which case the history must not be checked
   */
  @Override
  public void close() throws IOException {
    if (closed.compareAndSet(false, true)) {
      var ended = false;
      var interrupted = false;
      while (writer.isAlive()) {
        try {
          ended = ended || lines.offer(END, 100, TimeUnit.MILLISECONDS);
          if (ended) {
            writer.join();
          }
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
      if (failed) {
        throw new IOException("history file " + file + " is incomplete because a write failed");
      }
    }
  }

  /**
   * A snapshot of the recorder's counters.
   *
   * @param recorded the number of operations whose invocation has been written or queued
   * @param unsampled the number of operations on keys outside the sample
   * @param dropped the number of sampled operations that are missing from the file; their keys
   *     cannot be checked
   * @param droppedCompletions the number of completions that are missing from the file; the
   *     checkers safely treat these outcomes as unknown
   * @param failed whether writing the file failed, in which case all later operations are missing
   */
  public record Statistics(
      long recorded, long unsampled, long dropped, long droppedCompletions, boolean failed) {}
}
