package io.quorate.server.node;

import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.security.TransportSecurity;
import java.io.IOException;
import java.util.Optional;

/** A running server: a member of a cluster ({@link Node}) or a mirror. */
public interface ServerNode extends AutoCloseable {
  /**
   * Opens the ports and starts serving.
   *
   * @throws io.quorate.server.api.StartupException if the node cannot start
   */
  default void start() throws IOException, InterruptedException {
    listen();
    serve();
  }

  /** Runs the first step of {@link #start}, which opens the gRPC port. */
  void listen() throws IOException;

  /** Runs the second step of {@link #start}, which opens the data and starts serving requests. */
  void serve() throws IOException, InterruptedException;

  TransportSecurity security();

  /** Returns this node's own status, which is available even before it serves. Thread-safe. */
  NodeStatus status();

  /** Returns why this node cannot serve clients, or empty if it is ready. Thread-safe. */
  Optional<String> notReadyReason();

  /** Returns why this node has permanently stopped serving, or empty if it has not. Thread-safe. */
  Optional<String> retiredReason();

  /**
   * Rereads the configuration and the TLS files in the background, and restores the configured log
   * level. Thread-safe.
   */
  void reload();

  boolean isStopping();

  /**
   * Makes this node the handler of uncaught exceptions on all threads of the JVM, and runs the
   * callback on a fatal error or if the node is stuck. Intended for a standalone server, not for an
   * embedded node.
   */
  void ownProcess(Runnable onFatalError);

  /** Stops the node and releases its ports and its data directory. */
  @Override
  void close();
}
