package io.quorate.kv;

import io.quorate.command.Bytes;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.RecordHasher;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Caches the record headers of recently written keys. A put needs the version and hash of the
 * record that it replaces. For frequently written keys, this cache avoids that read, which costs
 * more than the rest of the put.
 *
 * <p>The table consists of two primitive arrays, because a hundred thousand long-lived, frequently
 * replaced objects would cost as much in garbage collection as the cache saves. Each key maps to
 * two sets of {@value #WAYS} slots and is inserted into the emptier one, so nearly every key finds
 * a free slot even when the table is three-quarters full (Azar et al., Balanced Allocations, 1994).
 * The hash tags of a set are contiguous, so a lookup rarely touches a slot other than the matching
 * one. The table grows to at most 32,768 sets (16.5 MiB) or a twelfth of the heap. Long keys are
 * not cached.
 *
 * <p>The cache only mirrors stored data, so it can be discarded between entries without affecting
 * results. If a batch fails to be written, replace the cache with a new one. Not thread-safe; used
 * only by the apply thread.
 */
public final class KvHeaderCache {
  private static final int WAYS = 4;
  private static final int MIN_SETS = 1 << 8;

  /**
   * The length of the longest key that fits in a slot. The slot layout is {@code keyLength:1 key:75
   * recordSize:4 header:48}.
   */
  private static final int MAX_KEY_BYTES = 75;

  private static final int KEY_OFFSET = 1;
  private static final int SIZE_OFFSET = KEY_OFFSET + MAX_KEY_BYTES;
  private static final int HEADER_OFFSET = SIZE_OFFSET + Integer.BYTES;
  private static final int SLOT_BYTES = HEADER_OFFSET + KvRecord.HEADER;
  private static final int MAX_SETS =
      Integer.highestOneBit(
          Math.clamp(
              Runtime.getRuntime().maxMemory() / 12 / (WAYS * SLOT_BYTES), MIN_SETS, 1 << 15));

  /**
   * The tag of each slot: a nonzero value derived from the key's hash, or 0 if the slot is free.
   */
  private int[] tags = new int[MIN_SETS * WAYS];

  private byte[] slots = new byte[tags.length * SLOT_BYTES];
  private int used;
  private int victim;

  /**
   * Accumulates the bytes read by {@link #prefetch}. The field is not private, so that the reads
   * cannot be eliminated as dead code.
   */
  int prefetchSink;

  /** Returns the cached header and record size of a key, or null if the key is not cached. */
  @Nullable RecordHeader find(Bytes key) {
    int slot = slotOf(key, RecordHasher.hash32(key));
    if (slot < 0) {
      return null;
    }
    int header = slot * SLOT_BYTES + HEADER_OFFSET;
    return new RecordHeader(
        Bytes.wrap(Arrays.copyOfRange(slots, header, header + KvRecord.HEADER)),
        ByteBuffer.wrap(slots).getInt(slot * SLOT_BYTES + SIZE_OFFSET));
  }

  /**
   * Prefetches the slots of a key into the CPU cache. Calling this for all keys of an entry before
   * the first is needed lets the memory accesses overlap.
   */
  public void prefetch(Bytes key) {
    int hash = RecordHasher.hash32(key);
    prefetchSink += prefetch(hash, firstSet(hash)) + prefetch(hash, secondSet(hash));
  }

  private int prefetch(int hash, int set) {
    int sum = 0;
    for (int slot = set; slot < set + WAYS; slot++) {
      if (tags[slot] == tag(hash)) {
        sum += slots[slot * SLOT_BYTES] + slots[slot * SLOT_BYTES + HEADER_OFFSET];
      }
    }
    return sum;
  }

  /**
   * Updates the cache with the keys that the batch writes or deletes. Must be called after the
   * entry's last command.
   */
  public void update(Batch batch) {
    batch.forEachWrite(ColumnFamily.KV, this::update);
  }

  private void update(Bytes key, @Nullable Bytes record) {
    int hash = RecordHasher.hash32(key);
    int slot = slotOf(key, hash);
    if (record != null && key.size() <= MAX_KEY_BYTES) {
      store(slot < 0 ? allocateSlot(hash) : slot, key, hash, record.size(), record.array(), 0);
    } else if (slot >= 0) {
      tags[slot] = 0;
      used--;
    }
  }

  private void store(int slot, Bytes key, int hash, int recordSize, byte[] from, int offset) {
    int start = slot * SLOT_BYTES;
    tags[slot] = tag(hash);
    slots[start] = (byte) key.size();
    ByteBuffer.wrap(slots).putInt(start + SIZE_OFFSET, recordSize);
    System.arraycopy(key.array(), 0, slots, start + KEY_OFFSET, key.size());
    System.arraycopy(from, offset, slots, start + HEADER_OFFSET, KvRecord.HEADER);
  }

  private int slotOf(Bytes key, int hash) {
    int slot = slotOf(key, hash, firstSet(hash));
    return slot >= 0 ? slot : slotOf(key, hash, secondSet(hash));
  }

  private int slotOf(Bytes key, int hash, int set) {
    for (int slot = set; slot < set + WAYS; slot++) {
      if (tags[slot] == tag(hash) && hasKey(slot * SLOT_BYTES, key.array())) {
        return slot;
      }
    }
    return -1;
  }

  private boolean hasKey(int start, byte[] key) {
    int from = start + KEY_OFFSET;
    return slots[start] == key.length
        && Arrays.equals(slots, from, from + key.length, key, 0, key.length);
  }

  private int allocateSlot(int hash) {
    if (used >= tags.length / 4 * 3 && tags.length < MAX_SETS * WAYS) {
      grow();
    }
    int first = firstSet(hash);
    int second = secondSet(hash);
    int set = freeSlots(first) >= freeSlots(second) ? first : second;
    for (int slot = set; slot < set + WAYS; slot++) {
      if (tags[slot] == 0) {
        used++;
        return slot;
      }
    }
    victim = (victim + 1) % (2 * WAYS);
    return victim < WAYS ? first + victim : second + victim - WAYS;
  }

  private int freeSlots(int set) {
    int free = 0;
    for (int slot = set; slot < set + WAYS; slot++) {
      free += tags[slot] == 0 ? 1 : 0;
    }
    return free;
  }

  private void grow() {
    int[] oldTags = tags;
    byte[] oldSlots = slots;
    tags = new int[2 * oldTags.length];
    slots = new byte[2 * oldSlots.length];
    used = 0;
    for (int old = 0; old < oldTags.length; old++) {
      if (oldTags[old] != 0) {
        int start = old * SLOT_BYTES;
        int from = start + KEY_OFFSET;
        Bytes key = Bytes.wrap(Arrays.copyOfRange(oldSlots, from, from + oldSlots[start]));
        int hash = RecordHasher.hash32(key);
        int recordSize = ByteBuffer.wrap(oldSlots).getInt(start + SIZE_OFFSET);
        store(allocateSlot(hash), key, hash, recordSize, oldSlots, start + HEADER_OFFSET);
      }
    }
  }

  /**
   * Returns the tag (fingerprint) of a key's hash. The lowest bit is set, because tag 0 marks a
   * free slot. This loses little information, since keys in the same cache set tend to share their
   * low hash bits.
   */
  private static int tag(int hash) {
    return hash | 1;
  }

  // The cache is set-associative, and each key has two candidate sets. firstSet and secondSet
  // return the first slot of each set, using different halves of the key's hash.
  private int firstSet(int hash) {
    return (hash & (tags.length / WAYS - 1)) * WAYS;
  }

  private int secondSet(int hash) {
    return (hash >>> 16 & (tags.length / WAYS - 1)) * WAYS;
  }
}
