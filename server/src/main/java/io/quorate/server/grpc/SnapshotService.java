package io.quorate.server.grpc;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.CloseSnapshotReply;
import io.quorate.proto.v1.CloseSnapshotRequest;
import io.quorate.proto.v1.OpenSnapshotRequest;
import io.quorate.proto.v1.ReadSnapshotRequest;
import io.quorate.proto.v1.SnapshotChunk;
import io.quorate.proto.v1.SnapshotManifest;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.peer.Chunk;
import io.quorate.server.peer.ChunkStream;
import io.quorate.server.peer.SnapshotCodec;
import io.quorate.server.peer.SnapshotRequester;
import io.quorate.server.peer.SnapshotRequester.Kind;
import io.quorate.server.peer.SnapshotRpcErrorCodec;
import io.quorate.server.replication.snapshot.SnapshotServer;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.PeerVerifier;
import io.quorate.server.shipping.LogShipper;
import io.quorate.server.shipping.MirrorTracker;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Implements the gRPC {@code Snapshots} service, from which members, mirrors and backups download
 * this node's data. Thread-safe.
 *
 * <p>A call claims a {@link Kind}. {@link PeerAuthInterceptor} checks the certificate of a member
 * or a mirror, and {@link AuthorizationInterceptor} the permissions for a backup. The kinds cannot
 * disturb each other: each has its own threads, and can access only its own snapshots.
 */
public final class SnapshotService implements BindableService, Closeable {
  /**
   * The maximum number of concurrent snapshot calls of each kind. A receiving node uses up to four
   * streams at a time. The limit leaves room for streams whose receiver has disappeared, and for
   * calls that are waiting for a snapshot to be created.
   */
  private static final int MAX_CALLS = 24;

  /**
   * How long a node may stop reading a snapshot download before the stream fails and the sending
   * thread is released.
   */
  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(1);

  private static final int RETRY_AFTER_MS = 1_000;
  private static final Pattern READER_ID = Pattern.compile("[A-Za-z0-9-]{1,64}");
  private static final Context.Key<Kind> KIND = Context.key("snapshot-reader");

  private final SnapshotServer snapshots;
  private final Supplier<LogShipper> shipper;
  private final boolean isMember;
  private final PeerAuthInterceptor certificates;

  /** The calls block on the disk and on slow receivers. Each download holds one chunk in memory. */
  private final Map<Kind, ExecutorService> executors = new EnumMap<>(Kind.class);

  /**
   * Creates the service.
   *
   * @param shipper supplies the node's current shipper, or throws a {@link RequestException} that
   *     says why there is none
   * @param isMember false on a mirror, whose data must never replace that of a member
   */
  public SnapshotService(
      SnapshotServer snapshots,
      Supplier<LogShipper> shipper,
      boolean isMember,
      PeerVerifier verifier,
      GrpcErrorMapper errors) {
    this.snapshots = snapshots;
    this.shipper = shipper;
    this.isMember = isMember;
    this.certificates = new PeerAuthInterceptor(verifier, errors);
    var threads = NodeThreads.platform().name("quorate-snapshot-send-", 0).factory();
    for (Kind kind : Kind.values()) {
      executors.put(
          kind,
          new ThreadPoolExecutor(
              0, MAX_CALLS, 10, TimeUnit.SECONDS, new SynchronousQueue<>(), threads));
    }
  }

  /** Returns whether a call belongs to the full sync of a member or a mirror. */
  static boolean isFullSync(MethodDescriptor<?, ?> method, Metadata headers) {
    return SnapshotsGrpc.SERVICE_NAME.equals(method.getServiceName())
        && Kind.of(headers) != Kind.BACKUP;
  }

  @Override
  public ServerServiceDefinition bindService() {
    return ServerInterceptors.intercept(
        new Methods(),
        new ServerInterceptor() {
          @Override
          public <Q, R> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            return Contexts.interceptCall(
                Context.current().withValue(KIND, Kind.of(headers)),
                call,
                headers,
                isFullSync(call.getMethodDescriptor(), headers)
                    ? (_, _) -> certificates.interceptCall(call, headers, next)
                    : next);
          }
        });
  }

  /** Interrupts the calls that are in progress. */
  @Override
  public void close() {
    executors.values().forEach(ExecutorService::shutdownNow);
  }

  private final class Methods extends SnapshotsGrpc.SnapshotsImplBase {
    @Override
    public void open(OpenSnapshotRequest request, StreamObserver<SnapshotManifest> reply) {
      Kind kind = KIND.get();
      run(
          kind,
          reply,
          () -> {
            reply.onNext(
                SnapshotCodec.toWire(snapshots.open(request.getGroupId(), admit(kind, request))));
            reply.onCompleted();
          });
    }

    @Override
    public void read(ReadSnapshotRequest request, StreamObserver<SnapshotChunk> reply) {
      Kind kind = KIND.get();
      var readiness = new Readiness((ServerCallStreamObserver<?>) reply);
      run(
          kind,
          reply,
          () -> {
            access(kind, request.getSnapshotId());
            try (ChunkStream chunks =
                snapshots.read(request.getSnapshotId(), request.getFile(), request.getOffset())) {
              while (readiness.await()) {
                Optional<Chunk> chunk = chunks.next();
                if (chunk.isEmpty()) {
                  reply.onCompleted();
                  return;
                }
                reply.onNext(SnapshotCodec.toWire(chunk.get()));
              }
            }
          });
    }

    @Override
    public void close(CloseSnapshotRequest request, StreamObserver<CloseSnapshotReply> reply) {
      Kind kind = KIND.get();
      run(
          kind,
          reply,
          () -> {
            access(kind, request.getSnapshotId());
            snapshots.close(request.getSnapshotId());
            reply.onNext(CloseSnapshotReply.getDefaultInstance());
            reply.onCompleted();
          });
    }
  }

  /** Checks that this node can serve a requester. For a mirror, it also retains the log. */
  private SnapshotRequester admit(Kind kind, OpenSnapshotRequest request) {
    if (!READER_ID.matcher(request.getReaderId()).matches()) {
      throw RequestException.invalid("reader_id must be 1 to 64 letters, digits and hyphens");
    } else if (request.getWitness() && kind != Kind.MEMBER) {
      throw RequestException.invalid("only a member can be a witness");
    } else if (kind == Kind.MEMBER && !isMember) {
      throw RequestException.unavailable(
          "this node is a mirror, and sends no snapshots to members");
    } else if (kind == Kind.MIRROR) {
      shipper.get().beginFullSync(request.getReaderId());
    }
    return new SnapshotRequester(kind, request.getReaderId(), request.getWitness());
  }

  /** Refuses a snapshot of another kind. For a mirror, it also renews the hold on the log. */
  private void access(Kind kind, String snapshotId) {
    Optional<SnapshotServer.Download> download = snapshots.find(snapshotId, kind);
    if (kind == Kind.MIRROR) {
      MirrorTracker tracker = shipper.get().tracker();
      download.ifPresent(it -> tracker.onDownload(it.requesterId(), it.index()));
    }
  }

  @FunctionalInterface
  private interface Call {
    void run() throws IOException, InterruptedException;
  }

  private void run(Kind kind, StreamObserver<?> reply, Call call) {
    try {
      Objects.requireNonNull(executors.get(kind))
          .execute(() -> {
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
