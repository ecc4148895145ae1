package io.quorate.server.admission;

import io.quorate.server.api.FairLimit;
import io.quorate.server.api.MemoryMonitor;
import io.quorate.server.api.ReceiveBufferLimiter;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.config.HeapShare;

/**
 * The memory and the file descriptors that the nodes of one process share.
 *
 * @param requests the memory of requests in progress and their replies
 * @param grpcBuffers the memory of partially received gRPC messages
 * @param httpBuffers the memory of partially received HTTP bodies
 * @param unsentEvents the memory of gRPC streams' unsent responses; access requires its monitor
 */
public record ProcessResources(
    long heapBytes,
    MemoryMonitor monitor,
    RequestMemoryLimiter requests,
    ReceiveBufferLimiter grpcBuffers,
    ReceiveBufferLimiter httpBuffers,
    FairLimit unsentEvents,
    FileDescriptorBudget files) {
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
        new ReceiveBufferLimiter(Math.max(16 << 20, bytes / 8)),
        // A growing buffer can be twice the size of its content.
        new ReceiveBufferLimiter(bytes / 16),
        new FairLimit(HeapShare.WATCH_UNSENT.bytes()),
        FileDescriptorBudget.create());
  }
}
