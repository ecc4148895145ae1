package io.quorate.cli;

import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Disables logging, and library features that only benefit long-running processes, for every
 * command except {@code server}. Commands print their own messages, connection events from gRPC and
 * Netty would be noise, and initializing a logging framework takes longer than many commands do.
 */
final class QuietLogging {
  // Loggers are weakly referenced, so this field keeps the configured level from being lost.
  private static final Logger GRPC = Logger.getLogger("io.grpc");

  private static final String NETTY = "io.grpc.netty.shaded.io.netty.";

  private QuietLogging() {}

  /**
   * Disables logging and the unneeded library features. Must be called before any logger is
   * requested.
   */
  static void install() {
    GRPC.setLevel(Level.OFF);
    System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
    System.setProperty("slf4j.internal.verbosity", "ERROR");
    System.setProperty(NETTY + "jfr.enabled", "false");
    System.setProperty(NETTY + "transport.noNative", "true"); // the client uses JDK sockets
    System.setProperty(NETTY + "leakDetection.level", "disabled");
  }
}
