package io.quorate.ratis;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteOutput;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * Converts between byte arrays and the shaded protobuf {@code ByteString} of Ratis, avoiding copies
 * where possible.
 */
final class RatisBytes {
  private RatisBytes() {}

  /** Wraps the array without copying it. The caller must not modify the array afterward. */
  static ByteString wrap(byte[] bytes) {
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  /** Reads a value from a range of an array, which it must not modify. */
  @FunctionalInterface
  interface Reader<T> {
    T read(byte[] array, int offset, int length);
  }

  /**
   * Passes the bytes to the reader. They are copied only if they are not in one contiguous array.
   */
  static <T> T read(ByteString bytes, Reader<T> reader) {
    var output = new BackingArrayOutput<>(bytes.size(), reader);
    try {
      UnsafeByteOperations.unsafeWriteTo(bytes, output);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "unexpected I/O error while reading an in-memory ByteString", e);
    }
    T result = output.result;
    return result != null ? result : reader.read(bytes.toByteArray(), 0, bytes.size());
  }

  /**
   * A {@code ByteOutput} that gains access to the backing array of a {@code ByteString} and passes
   * it to the reader.
   */
  private static final class BackingArrayOutput<T> extends ByteOutput {
    private final int size;
    private final Reader<T> reader;
    private @Nullable T result;

    BackingArrayOutput(int size, Reader<T> reader) {
      this.size = size;
      this.reader = reader;
    }

    @Override
    public void writeLazy(byte[] value, int offset, int length) {
      if (length == size) {
        result = reader.read(value, offset, length);
      }
    }

    @Override
    public void write(byte value) {}

    @Override
    public void write(byte[] value, int offset, int length) {}

    @Override
    public void write(ByteBuffer value) {}

    @Override
    public void writeLazy(ByteBuffer value) {}
  }
}
