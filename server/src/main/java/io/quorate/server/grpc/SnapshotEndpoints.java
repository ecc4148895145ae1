package io.quorate.server.grpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.SnapshotOpenRequest;
import io.quorate.proto.v1.SnapshotChunk;
import io.quorate.proto.v1.SnapshotCloseReply;
import io.quorate.proto.v1.SnapshotCloseRequest;
import io.quorate.proto.v1.SnapshotManifest;
import io.quorate.proto.v1.SnapshotReadRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.peer.Chunk;
import io.quorate.server.peer.ChunkStream;
import io.quorate.server.peer.SnapshotCodec;
import io.quorate.server.peer.SnapshotRpcErrorCodec;
import io.quorate.server.replication.snapshot.SnapshotServer;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Implements the RPCs with which other nodes open, download and close a snapshot of this node's
 * data. The calls block on the disk and on slow receivers, so they run on a dedicated pool of
 * {@link #MAX_CALLS} threads. Further calls fail with OVERLOADED. Each download holds one chunk in
 * memory, in addition to gRPC's buffers.
 */
public final class SnapshotEndpoints implements Closeable {
  /**
   * The maximum number of concurrent snapshot transfer RPCs. A receiving node uses only one stream
   * at a time. The limit leaves room for streams whose receiver has disappeared, and for calls that
   * are waiting for a snapshot to be created.
   */
  private static final int MAX_CALLS = 8;

  /**
   * How long a node may stop reading a snapshot download before the stream fails and the sending
   * thread is released.
   */
  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(1);

  private static final int RETRY_AFTER_MS = 1_000;

  private final SnapshotServer snapshots;
  private final ExecutorService executor;

  public SnapshotEndpoints(SnapshotServer snapshots) {
    this.snapshots = snapshots;
    this.executor =
        new ThreadPoolExecutor(
            0,
            MAX_CALLS,
            10,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            NodeThreads.platform().name("snapshot-send-", 0).factory());
  }

  public void open(SnapshotOpenRequest request, StreamObserver<SnapshotManifest> reply) {
    run(
        reply,
        () -> {
          reply.onNext(
              SnapshotCodec.toWire(snapshots.open(request.getGroupId(), request.getNodeId())));
          reply.onCompleted();
        });
  }

  public void read(SnapshotReadRequest request, StreamObserver<SnapshotChunk> reply) {
    ServerCallStreamObserver<SnapshotChunk> call = (ServerCallStreamObserver<SnapshotChunk>) reply;
    Readiness readiness = new Readiness(call);
    run(
        reply,
        () -> {
          try (ChunkStream chunks =
              snapshots.read(request.getSnapshotId(), request.getFile(), request.getOffset())) {
            while (readiness.await()) {
              Optional<Chunk> chunk = chunks.next();
              if (chunk.isEmpty()) {
                call.onCompleted();
                return;
              }
              call.onNext(SnapshotCodec.toWire(chunk.get()));
            }
          }
        });
  }

  public void close(SnapshotCloseRequest request, StreamObserver<SnapshotCloseReply> reply) {
    run(
        reply,
        () -> {
          snapshots.close(request.getSnapshotId());
          reply.onNext(SnapshotCloseReply.getDefaultInstance());
          reply.onCompleted();
        });
  }

  /** Interrupts all snapshot transfer RPCs that are in progress. */
  @Override
  public void close() {
    executor.shutdownNow();
  }

  @FunctionalInterface
  private interface Call {
    void run() throws IOException, InterruptedException;
  }

  private void run(StreamObserver<?> reply, Call call) {
    try {
      executor.execute(
          () -> {
            try {
              call.run();
            } catch (InterruptedException e) {
              reply.onError(
                  SnapshotRpcErrorCodec.toWire(RequestException.unavailable("shutting down")));
            } catch (IOException | RuntimeException e) {
              reply.onError(SnapshotRpcErrorCodec.toWire(e));
            }
          });
    } catch (RejectedExecutionException e) {
      reply.onError(
          SnapshotRpcErrorCodec.toWire(
              RequestException.overloaded(
                  RETRY_AFTER_MS, "too many concurrent snapshot calls; retry later")));
    }
  }

  /** Blocks the sending thread until the transport is ready for more data. */
  private static final class Readiness {
    private final ServerCallStreamObserver<?> call;

    /**
     * Installs the call's handlers. Must run on the thread that received the call, because gRPC
     * allows handlers to be set only there.
     */
    Readiness(ServerCallStreamObserver<?> call) {
      this.call = call;
      call.setOnReadyHandler(this::onStateChange);
      call.setOnCancelHandler(this::onStateChange);
    }

    private synchronized void onStateChange() {
      notifyAll();
    }

    /**
     * Blocks until the transport is ready. Returns false if the receiver has canceled the call or
     * has stopped reading.
     */
    synchronized boolean await() throws InterruptedException {
      long deadline = System.nanoTime() + STALL_TIMEOUT.toNanos();
      while (!call.isReady() && !call.isCancelled()) {
        long remainingNanos = deadline - System.nanoTime();
        if (remainingNanos <= 0) {
          call.onError(
              SnapshotRpcErrorCodec.toWire(
                  RequestException.unavailable(
                      "the snapshot receiver read nothing for " + STALL_TIMEOUT)));
          return false;
        }
        TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
      }
      return !call.isCancelled();
    }
  }
}
