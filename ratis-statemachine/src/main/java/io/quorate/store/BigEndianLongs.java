package io.quorate.store;

/**
 * Reads and writes big-endian longs in byte arrays. This class avoids {@code ByteBuffer} wrappers:
 * several longs are read for every key written, and C1-compiled code would allocate a wrapper for
 * each.
 */
public final class BigEndianLongs {
  private BigEndianLongs() {}

  public static long get(byte[] from, int offset) {
    return (from[offset] & 0xffL) << 56
        | (from[offset + 1] & 0xffL) << 48
        | (from[offset + 2] & 0xffL) << 40
        | (from[offset + 3] & 0xffL) << 32
        | (from[offset + 4] & 0xffL) << 24
        | (from[offset + 5] & 0xffL) << 16
        | (from[offset + 6] & 0xffL) << 8
        | (from[offset + 7] & 0xffL);
  }

  public static byte[] bytes(long number) {
    byte[] bytes = new byte[8];
    put(bytes, 0, number);
    return bytes;
  }

  public static void put(byte[] to, int offset, long number) {
    to[offset] = (byte) (number >>> 56);
    to[offset + 1] = (byte) (number >>> 48);
    to[offset + 2] = (byte) (number >>> 40);
    to[offset + 3] = (byte) (number >>> 32);
    to[offset + 4] = (byte) (number >>> 24);
    to[offset + 5] = (byte) (number >>> 16);
    to[offset + 6] = (byte) (number >>> 8);
    to[offset + 7] = (byte) number;
  }
}
