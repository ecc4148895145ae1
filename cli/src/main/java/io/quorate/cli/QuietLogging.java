package io.quorate.cli;

import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Disables logging for every command except {@code server}, along with library features that only
 * benefit long-running processes. Commands print their own messages, so connection events logged by
 * gRPC and Netty would only be noise. Initializing a logging framework also takes longer than many
 * commands take to run.
 */
final class QuietLogging {
  // java.util.logging holds loggers weakly. This strong reference keeps the logger and its
  // configured level from being garbage collected.
  private static final Logger GRPC = Logger.getLogger("io.grpc");

  private static final String NETTY = "io.grpc.netty.shaded.io.netty.";

  private QuietLogging() {}

  /**
   * Disables logging and the Netty features that the CLI does not need. Must be called before any
   * logger is created.
   */
  static void install() {
    GRPC.setLevel(Level.OFF);
    System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
    System.setProperty("slf4j.internal.verbosity", "ERROR");
    System.setProperty(NETTY + "jfr.enabled", "false");
    // Skip loading Netty's native transport, because the client uses JDK sockets.
    System.setProperty(NETTY + "transport.noNative", "true");
    System.setProperty(NETTY + "leakDetection.level", "disabled");
  }
}
