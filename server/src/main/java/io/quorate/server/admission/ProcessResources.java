package io.quorate.server.admission;

import io.quorate.server.api.FairLimit;
import io.quorate.server.api.MemoryMonitor;
import io.quorate.server.api.ReceiveBufferLimiter;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.config.HeapShare;
import java.time.Duration;

/**
 * The memory and the file descriptors that the nodes of one process share.
 *
 * @param requests the memory of requests in progress and their replies
 * @param largeReplies the memory of large ranges and revisions, which is outside the heap
 * @param grpcBuffers the memory of partially received gRPC messages
 * @param httpBuffers the memory of partially received HTTP bodies
 * @param unsentEvents the memory of gRPC streams' unsent responses; access requires its monitor
 */
public record ProcessResources(
    long heapBytes,
    MemoryMonitor monitor,
    RequestMemoryLimiter requests,
    LargeReplyLimiter largeReplies,
    ReceiveBufferLimiter grpcBuffers,
    ReceiveBufferLimiter httpBuffers,
    FairLimit unsentEvents,
    FileDescriptorBudget files) {
  /** Keeps a reply below the 2 GiB that protobuf allows. */
  private static final long MAX_REPLY_BYTES = 2000L << 20;

  private static final ProcessResources SHARED = unshared();

  /** Returns the instance of this process. Only the wiring may call this method. */
  public static ProcessResources ofThisProcess() {
    return SHARED;
  }

  /** Returns separate limits, for servers that have no real clients. */
  public static ProcessResources unshared() {
    return forHeap(Runtime.getRuntime().maxMemory());
  }

  public static ProcessResources forHeap(long bytes) {
    var monitor = new MemoryMonitor();
    return new ProcessResources(
        bytes,
        monitor,
        new RequestMemoryLimiter(bytes / 4, monitor::isUnderPressure),
        // This is at most what a memory budget leaves for the page cache.
        new LargeReplyLimiter(Math.min(bytes / 8 * 3, MAX_REPLY_BYTES), Duration.ofSeconds(10)),
        new ReceiveBufferLimiter(Math.max(16 << 20, bytes / 8)),
        // A growing buffer can be twice the size of its content.
        new ReceiveBufferLimiter(bytes / 16),
        new FairLimit(HeapShare.WATCH_UNSENT.bytes()),
        FileDescriptorBudget.create());
  }
}
