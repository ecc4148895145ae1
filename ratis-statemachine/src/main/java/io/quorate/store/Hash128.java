package io.quorate.store;

import java.util.Comparator;
import java.util.HexFormat;

/** A 128-bit number: a hash, or a sum of hashes modulo 2^128. */
public record Hash128(long high, long low) {
  public static final int BYTES = 16;

  public static final Hash128 ZERO = new Hash128(0, 0);

  /** Sorts hashes in an order that is arbitrary, but the same on every node. */
  public static final Comparator<Hash128> ORDER =
      Comparator.comparingLong(Hash128::high).thenComparingLong(Hash128::low);

  public Hash128 plus(Hash128 other) {
    long sum = low + other.low;
    long carry = Long.compareUnsigned(sum, low) < 0 ? 1 : 0;
    return new Hash128(high + other.high + carry, sum);
  }

  public Hash128 minus(Hash128 other) {
    long borrow = Long.compareUnsigned(low, other.low) < 0 ? 1 : 0;
    return new Hash128(high - other.high - borrow, low - other.low);
  }

  public static Hash128 read(byte[] from, int offset) {
    return new Hash128(BigEndianLongs.get(from, offset), BigEndianLongs.get(from, offset + 8));
  }

  /** Returns the 16-byte big-endian encoding that {@link #read} accepts. */
  public byte[] bytes() {
    byte[] bytes = new byte[BYTES];
    write(bytes, 0);
    return bytes;
  }

  public void write(byte[] to, int offset) {
    BigEndianLongs.put(to, offset, high);
    BigEndianLongs.put(to, offset + 8, low);
  }

  /** Returns the value as 32 hex digits. */
  @Override
  public String toString() {
    return HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
  }
}
