package io.quorate.server.node;

import java.security.Security;

/**
 * Settings of Netty and of the JDK that a node wants, unless the JVM was started with others. There
 * are two copies of Netty, gRPC's and Ratis', whose settings have names of their own.
 */
public final class LibraryDefaults {
  private static final String GRPC = "io.grpc.netty.shaded.io.netty.";
  private static final String RATIS = "org.apache.ratis.thirdparty.io.netty.";

  /**
   * Memory is taken by the MiB, half of what gRPC has it take: each thread of the sockets has a
   * pool, and what is taken is zeroed and stays. gRPC's largest buffer still fits.
   */
  private static final String MIB_CHUNKS = "7";

  private LibraryDefaults() {}

  /** Before the first class of either is loaded, which reads them once. */
  public static void set() {
    // A node that returns under its name with another address is looked for there within seconds:
    // the JDK remembers names for 30 s and missing ones for 10, and so does gRPC.
    setDefault("networkaddress.cache.ttl", "1");
    setDefault("sun.net.inetaddr.ttl", "1");
    Security.setProperty("networkaddress.cache.negative.ttl", "1");
    setDefault(GRPC + "allocator.maxOrder", MIB_CHUNKS);
    setDefault(RATIS + "allocator.maxOrder", MIB_CHUNKS);
    // Events for a flight recorder: a tenth of the start, and nobody reads them. Ratis' has none.
    setDefault(GRPC + "jfr.enabled", "false");
  }

  private static void setDefault(String name, String value) {
    if (System.getProperty(name) == null) {
      System.setProperty(name, value);
    }
  }
}
