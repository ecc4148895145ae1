package io.quorate.client.internal;

import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioEventLoopGroup;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * An event loop and its pool for DNS lookups, which stop when their last client releases them. Each
 * client gets its own until the process has {@link #LIMIT} of them, and further clients share
 * those. With a thread for each of hundreds of clients, every thread would get so little CPU time
 * that no connection completes within its timeout. Thread-safe.
 */
final class IoThread {
  /** The size of gRPC's own default event loop group. */
  static final int LIMIT = 2 * Runtime.getRuntime().availableProcessors();

  /** The threads that have clients. Guarded by the class, as is {@link #clients}. */
  private static final List<IoThread> IN_USE = new ArrayList<>();

  final EventLoop loop = newLoop();
  final ExecutorService dnsExecutor =
      Executors.newCachedThreadPool(ClientEventLoop.daemonThreads("quorate-client-dns"));
  private int clients;

  private IoThread() {}

  /** Returns a thread for a new client, which must call {@link #release} exactly once. */
  static synchronized IoThread acquire() {
    if (IN_USE.size() < LIMIT) {
      IN_USE.add(new IoThread());
    }
    var least = IN_USE.stream().min(Comparator.comparingInt(io -> io.clients)).orElseThrow();
    least.clients++;
    return least;
  }

  static synchronized void release(IoThread io) {
    if (--io.clients == 0) {
      IN_USE.remove(io);
      io.dnsExecutor.shutdown();
      var unused = io.loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
  }

  /**
   * Creates the event loop. This method uses an API that is deprecated in Netty 4.2, because the
   * client must also run on Netty 4.1, which the gRPC version in Spring Boot 4.1.0 still uses.
   */
  @SuppressWarnings("deprecation")
  private static EventLoop newLoop() {
    // Call next() through the interface, because the class's return type differs between versions.
    EventLoopGroup group =
        new NioEventLoopGroup(1, ClientEventLoop.daemonThreads("quorate-client-io"));
    return group.next();
  }
}
