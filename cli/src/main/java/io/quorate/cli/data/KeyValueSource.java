package io.quorate.cli.data;

import io.quorate.client.Bytes;
import io.quorate.client.PutOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * A source of key-value pairs, such as a file or the class files of the running JDK. Every source
 * except stdin can be read repeatedly and returns its pairs in the same order each time.
 */
interface KeyValueSource {
  /**
   * A key-value pair. {@code number} is its line number or position, counted from 1.
   *
   * @param options the options of the put that imports the pair, which hold its time to live
   */
  record Pair(long number, Bytes key, Bytes value, PutOptions options) {
    Pair(long number, Bytes key, Bytes value) {
      this(number, key, value, PutOptions.defaults());
    }

    /** Returns a copy with a time to live, or throws IllegalArgumentException if it is invalid. */
    Pair withTtlMs(long ttlMs) {
      return new Pair(number, key, value, options.withTtl(Duration.ofMillis(ttlMs)));
    }
  }

  /** Iterates over the pairs once, starting with the first. */
  interface Cursor extends AutoCloseable {
    /**
     * Returns the next pair, or empty at the end of the input.
     *
     * @throws io.quorate.cli.CommandFailure if a line is malformed; the message includes the line
     *     number
     */
    Optional<Pair> next() throws IOException;

    @Override
    void close() throws IOException;
  }

  /** Returns the name of the input, for use in error messages. */
  String name();

  Cursor open() throws IOException;
}
