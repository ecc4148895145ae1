package io.quorate.server.raft;

/**
 * An open-addressing set of 64-bit hashes. A {@code HashSet} would take too much time and memory
 * for millions of states.
 */
final class ModelHashes {
  // A slot that contains 0 is free.
  private long[] table = new long[1 << 12];
  private int size;

  int size() {
    return size;
  }

  boolean add(long hash) {
    if (!put(hash)) {
      return false;
    }
    if (++size > table.length / 2) {
      long[] old = table;
      table = new long[2 * old.length];
      for (long existing : old) {
        put(existing);
      }
    }
    return true;
  }

  private boolean put(long hash) {
    int i = (int) hash & (table.length - 1);
    while (table[i] != 0 && table[i] != hash) {
      i = (i + 1) & (table.length - 1);
    }
    boolean added = table[i] != hash;
    table[i] = hash;
    return added;
  }
}
