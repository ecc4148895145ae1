package io.quorate.kv;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.command.Bytes;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.RecordHasher;
import java.nio.ByteBuffer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/*
 * Records that were read lately, as they are stored: finding one here costs a tenth of what RocksDB's memtables, filters, index and data
 * blocks do. It holds latest records only, and serves views of any position:
 *
 *   - a record leaves it before the entry that changes it can be seen, so what is found here and was written at or before a view's
 *     position is what the view would read;
 *   - a record that was read from a view comes in only when no entry after that view has written its key, or one that shares its place in
 *     `written`: who reads while others write may come with an old one.
 *
 * The key chooses one of 64 stripes, each with a lock. A stripe is a ring of bytes outside the heap, where the newest record overwrites the
 * oldest ones, and an index of positions in it. Memory is taken when the first record comes.
 */

/**
 * Latest records by key. Thread-safe; {@link #written} is for the thread that applies, before the
 * entry is published.
 */
public final class KvCache {
  private static final int STRIPES = 64;
  private static final int WAYS = 4;

  /** Of {@code written}, in each stripe. */
  private static final int MARKS = 64;

  /** Bytes of an average record in the ring, which sizes the index. */
  private static final int EXPECTED = 128;

  /** Before each record in the ring: {@code keyLength:4 recordLength:4}. */
  private static final int HEADER = 8;

  private final int ringBytes;
  private final IntFunction<ByteBuffer> memory;
  private final Stripe[] stripes = new Stripe[STRIPES];

  /** The JVM has no more memory outside the heap: what there is must do. */
  private volatile boolean full;

  /**
   * @param bytes of records and keys, at most, and as far as -XX:MaxDirectMemorySize allows; 0 =
   *     keep nothing
   */
  public KvCache(long bytes) {
    this(bytes, ByteBuffer::allocateDirect);
  }

  KvCache(long bytes, IntFunction<ByteBuffer> memory) {
    this.memory = memory;
    this.ringBytes = Math.toIntExact(Math.min(bytes / STRIPES, 1 << 30));
    for (int i = 0; i < STRIPES; i++) {
      stripes[i] = new Stripe();
    }
  }

  /** Forgets what the entry writes. */
  public void written(Batch batch) {
    batch.written(
        ColumnFamily.KV,
        (key, record) -> {
          long hash = RecordHasher.hash64(key);
          stripe(hash).written(key, hash, batch.index());
        });
  }

  /**
   * The record that a view of this position would read; null = not known here.
   *
   * @param index of the last entry in the view
   */
  @Nullable Bytes find(Bytes key, long index) {
    long hash = RecordHasher.hash64(key);
    Bytes record = stripe(hash).find(key, hash);
    return record != null && KvRecord.modifyIndex(record) <= index ? record : null;
  }

  /** Takes in a record that was read from a view of this position, if it is still the latest. */
  void learn(Bytes key, Bytes record, long index) {
    long hash = RecordHasher.hash64(key);
    // Many small ones are worth more than a large one.
    if (key.size() + record.size() + HEADER <= ringBytes / 16) {
      stripe(hash).learn(key, hash, record, index);
    }
  }

  private Stripe stripe(long hash) {
    return stripes[(int) (hash >>> 58)];
  }

  private final class Stripe {
    /** The last entry that wrote a key with this part of the hash. */
    @GuardedBy("this")
    private final long[] written = new long[MARKS];

    @GuardedBy("this")
    private @Nullable Ring ring;

    synchronized void written(Bytes key, long hash, long index) {
      written[(int) (hash >>> 52) & (MARKS - 1)] = index;
      if (ring != null) {
        ring.remove(key, (int) hash);
      }
    }

    synchronized @Nullable Bytes find(Bytes key, long hash) {
      return ring == null ? null : ring.find(key, (int) hash);
    }

    void learn(Bytes key, long hash, Bytes record, long index) {
      if (hasRing()) {
        add(key, hash, record, index);
      }
    }

    private synchronized void add(Bytes key, long hash, Bytes record, long index) {
      if (ring != null && written[(int) (hash >>> 52) & (MARKS - 1)] <= index) {
        ring.add(key, (int) hash, record);
      }
    }

    /** Not under the lock, for which the apply thread waits: it may take a collection. */
    private boolean hasRing() {
      synchronized (this) {
        if (ring != null) {
          return true;
        }
      }
      if (full) {
        return false;
      }
      Ring made;
      try {
        made = new Ring(memory.apply(ringBytes));
      } catch (OutOfMemoryError e) {
        full = true;
        return false;
      }
      synchronized (this) {
        if (ring == null) { // else another reader was faster
          ring = made;
        }
      }
      return true;
    }
  }

  /** The records of a stripe. Positions count all bytes ever written; a free place has 0. */
  private static final class Ring {
    private final ByteBuffer bytes;
    private final long[] positions;
    private final int[] hashes;
    private final int sets;

    /** Where the next record begins. Not 0, so that no record does. */
    private long end;

    Ring(ByteBuffer bytes) {
      int size = bytes.capacity();
      this.bytes = bytes;
      this.sets = Math.max(1, Integer.highestOneBit(size / EXPECTED / WAYS));
      this.positions = new long[sets * WAYS];
      this.hashes = new int[sets * WAYS];
      this.end = size;
    }

    @Nullable Bytes find(Bytes key, int hash) {
      int place = placeOf(key, hash);
      if (place < 0) {
        return null;
      }
      int at = offset(positions[place]);
      byte[] record = new byte[bytes.getInt(at + 4)];
      bytes.get(at + HEADER + key.size(), record);
      return Bytes.wrap(record);
    }

    void remove(Bytes key, int hash) {
      int place = placeOf(key, hash);
      if (place >= 0) {
        positions[place] = 0;
      }
    }

    void add(Bytes key, int hash, Bytes record) {
      if (placeOf(key, hash) >= 0) {
        return; // another reader was faster
      }
      int size = HEADER + key.size() + record.size();
      int left = bytes.capacity() - offset(end);
      if (left < size) {
        end += left; // in one piece
      }
      int at = offset(end);
      bytes.putInt(at, key.size()).putInt(at + 4, record.size());
      bytes.put(at + HEADER, key.array()).put(at + HEADER + key.size(), record.array());
      int place = oldest(hash);
      positions[place] = end;
      hashes[place] = hash;
      end += size;
    }

    private int placeOf(Bytes key, int hash) {
      int first = firstPlace(hash);
      for (int place = first; place < first + WAYS; place++) {
        if (hashes[place] == hash && isThere(positions[place]) && holds(positions[place], key)) {
          return place;
        }
      }
      return -1;
    }

    private int oldest(int hash) {
      int first = firstPlace(hash);
      int oldest = first;
      for (int place = first + 1; place < first + WAYS; place++) {
        if (positions[place] < positions[oldest]) {
          oldest = place;
        }
      }
      return oldest;
    }

    private int firstPlace(int hash) {
      return (hash & (sets - 1)) * WAYS;
    }

    /** Not overwritten since. */
    private boolean isThere(long position) {
      return position > 0 && position >= end - bytes.capacity();
    }

    private boolean holds(long position, Bytes key) {
      int at = offset(position);
      return bytes.getInt(at) == key.size() && sameBytes(at + HEADER, key.array());
    }

    private boolean sameBytes(int at, byte[] key) {
      for (int i = 0; i < key.length; i++) {
        if (bytes.get(at + i) != key[i]) {
          return false;
        }
      }
      return true;
    }

    private int offset(long position) {
      return (int) (position % bytes.capacity());
    }
  }
}
