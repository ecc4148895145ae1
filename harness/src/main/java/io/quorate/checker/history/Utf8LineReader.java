package io.quorate.checker.history;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Reads numbered lines from a stream, rejecting invalid UTF-8. Not thread-safe. */
final class Utf8LineReader {
  /**
   * The maximum line length. No valid operation is larger, and the limit bounds memory use if the
   * input is not a history.
   */
  private static final int MAX_LINE_BYTES = 32 << 20;

  private final InputStream in;
  private final String source;
  private byte[] buffer = new byte[1 << 16];
  private int from;
  private int to;
  private long number;
  private boolean isTerminated = true;

  Utf8LineReader(InputStream in, String source) {
    this.in = in;
    this.source = source;
  }

  /** Returns the 1-based number of the line that {@link #next} last returned. */
  long number() {
    return number;
  }

  /**
   * Returns whether the last line returned ended with a newline. The final line may not if the
   * recording program was killed.
   */
  boolean isTerminated() {
    return isTerminated;
  }

  /** Returns the next line without its newline, or null at the end of the stream. */
  @Nullable String next() throws IOException {
    var searched = from;
    while (true) {
      for (; searched < to; searched++) {
        if (buffer[searched] == '\n') {
          var line = text(searched);
          from = searched + 1;
          return line;
        }
      }
      var length = to - from;
      if (!fill()) {
        if (length == 0) {
          return null;
        }
        isTerminated = false;
        var line = text(to);
        from = to;
        return line;
      }
      searched = from + length;
    }
  }

  private String text(int end) throws IOException {
    number++;
    var length = end - from;
    var ascii = true;
    for (var i = from; i < end; i++) {
      ascii &= buffer[i] >= 0;
    }
    if (ascii) {
      return new String(buffer, from, length, StandardCharsets.ISO_8859_1);
    }
    try {
      return StandardCharsets.UTF_8
          .newDecoder()
          .decode(ByteBuffer.wrap(buffer, from, length))
          .toString();
    } catch (CharacterCodingException e) {
      throw new MalformedHistoryException(source, number, "the line is not valid UTF-8");
    }
  }

  /**
   * Moves the unread bytes to the front of the buffer and reads more. Returns false at the end of
   * the stream.
   */
  private boolean fill() throws IOException {
    if (from > 0) {
      System.arraycopy(buffer, from, buffer, 0, to - from);
      to -= from;
      from = 0;
    }
    if (to == buffer.length) {
      if (to >= MAX_LINE_BYTES) {
        throw new MalformedHistoryException(
            source, number + 1, "the line is longer than " + MAX_LINE_BYTES + " bytes");
      }
      buffer = Arrays.copyOf(buffer, 2 * to);
    }
    var read = in.read(buffer, to, buffer.length - to);
    to += Math.max(0, read);
    return read > 0;
  }
}
