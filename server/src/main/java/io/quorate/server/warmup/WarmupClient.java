package io.quorate.server.warmup;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.ClientFrame;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.Reply;
import io.quorate.proto.v1.Request;
import io.quorate.proto.v1.ServerFrame;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.TopologySource;
import io.quorate.server.api.WriteApi;
import io.quorate.server.grpc.GrpcServer;
import io.quorate.server.grpc.KvService;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Exercises the client write path by sending puts over a gRPC stream to a temporary loopback
 * server.
 */
public final class WarmupClient {
  private static final int VALUE_BYTES = 256;
  static final int MESSAGE_BYTES = 1 << 20;
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration SHUTDOWN_GRACE = Duration.ofSeconds(1);
  private static final long POLL_INTERVAL_MS = 50;

  private WarmupClient() {}

  /**
   * Starts a loopback server, sends the puts, and stops the server.
   *
   * @param bursts the number of request bursts; each burst completes before the next begins
   * @throws IOException if a put is rejected or times out, or if the node is stopping
   */
  public static void write(
      WriteApi writes,
      ReadApi reads,
      TopologySource topology,
      int bursts,
      int requests,
      BooleanSupplier stopping)
      throws IOException, InterruptedException {
    GrpcErrorMapper errors = new GrpcErrorMapper("warmup");
    GrpcServer server = new GrpcServer("127.0.0.1", 0, MESSAGE_BYTES, errors);
    KvService kv = new KvService(writes, reads, topology, errors);
    server.add(kv);
    server.start();
    ManagedChannel channel = Dialer.plaintext().dial("127.0.0.1:" + server.port());
    try {
      Replies replies = new Replies();
      StreamObserver<ClientFrame> stream = KvGrpc.newStub(channel).stream(replies);
      for (int burst = 0; burst < bursts; burst++) {
        for (int number = 0; number < requests; number++) {
          stream.onNext(put(burst * requests + number));
        }
        replies.await(requests, stopping);
      }
      stream.onCompleted();
    } finally {
      kv.close();
      channel.shutdownNow();
      server.stop(SHUTDOWN_GRACE);
    }
  }

  private static ClientFrame put(int number) {
    return ClientFrame.newBuilder()
        .addRequests(
            Request.newBuilder()
                .setId(number + 1)
                .setWrite(
                    WriteRequest.newBuilder()
                        .setOperation(
                            Operation.newBuilder()
                                .setPut(
                                    Put.newBuilder()
                                        .setKey(ByteString.copyFromUtf8("warmup/" + number))
                                        .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))))))
        .build();
  }

  private static final class Replies implements StreamObserver<ServerFrame> {
    private final Semaphore done = new Semaphore(0);
    private volatile String error = "";

    void await(int replies, BooleanSupplier stopping) throws IOException, InterruptedException {
      long begin = System.nanoTime();
      while (!done.tryAcquire(replies, POLL_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
        if (stopping.getAsBoolean()) {
          throw new IOException("the node is stopping");
        }
        if (!error.isEmpty()) {
          throw new IOException("a warm-up write failed: " + error);
        }
        if (System.nanoTime() - begin > REPLY_TIMEOUT.toNanos()) {
          throw new IOException("a warm-up write timed out");
        }
      }
    }

    @Override
    public void onNext(ServerFrame frame) {
      for (Reply reply : frame.getRepliesList()) {
        if (reply.hasWrite()) {
          done.release();
        } else {
          error = reply.getError().getMessage();
        }
      }
    }

    @Override
    public void onError(Throwable cause) {
      error = cause.toString();
    }

    @Override
    public void onCompleted() {}
  }
}
