package io.quorate.server.config;

/**
 * The buffers and caches that shrink with a small heap. They depend on the JVM's actual heap rather
 * than on {@link MemoryBudget}, so they also fit an embedded node or an explicit {@code -Xmx}.
 */
public enum HeapShare {
  /** The recent events that watches share. */
  WATCH_EVENTS(16),
  /** The pages read for watches that have fallen behind. */
  WATCH_PAGES(32),
  /** The encoded responses that gRPC watches share. */
  WATCH_RESPONSES(8),
  /** The unsent watch responses of all connections, which are held in direct memory. */
  WATCH_UNSENT(32),
  /** The documents that the Lucene indexes of one kind buffer before they write segments. */
  INDEX_BUFFER(16),
  /** The recent log entries that a mirror keeps for other mirrors. */
  MIRROR_LOG(16);

  private static final long MIB = 1L << 20;

  /** The heap that a node needs for everything else. */
  private static final long BASE_HEAP_MIB = 96;

  /** The usable heap of {@code -Xmx256m} with the serial collector, which excludes a survivor. */
  private static final long FULL_SIZE_HEAP_MIB = 224;

  private final long fullMib;

  HeapShare(long fullMib) {
    this.fullMib = fullMib;
  }

  /** Returns the size in this process, in bytes. */
  public long bytes() {
    return bytes(Runtime.getRuntime().maxMemory());
  }

  /** Returns the size for the given heap, from a quarter of the full size to all of it. */
  long bytes(long heapBytes) {
    long mib = fullMib * (heapBytes / MIB - BASE_HEAP_MIB) / (FULL_SIZE_HEAP_MIB - BASE_HEAP_MIB);
    return Math.clamp(mib, fullMib / 4, fullMib) * MIB;
  }
}
