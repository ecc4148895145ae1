package io.quorate.server.node;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.util.List;

/**
 * Sets the node's defaults for Netty and JDK system properties. Values given on the JVM command
 * line take precedence. gRPC and Ratis each bundle a shaded copy of Netty with its own property
 * prefix.
 */
public final class SystemPropertyDefaults {
  private static final String GRPC = "io.grpc.netty.shaded.io.netty.";
  private static final String RATIS = "org.apache.ratis.thirdparty.io.netty.";

  /**
   * The Netty {@code maxOrder} for 1 MiB pool chunks, half of gRPC's default. Each event loop
   * thread has its own pool, and a chunk is zeroed on allocation and never released, so smaller
   * chunks save memory. gRPC's largest buffer still fits into one chunk.
   */
  private static final String MAX_ORDER_FOR_1_MIB_CHUNKS = "7";

  private SystemPropertyDefaults() {}

  /**
   * Sets the defaults. Must be called before any Netty or JDK networking class is loaded, because
   * those classes read the properties only once.
   */
  public static void set() {
    // A node that restarts with the same host name but a new IP address must be found within
    // seconds. By default the JDK caches DNS results for 30 s and failed lookups for 10 s, and
    // gRPC does the same.
    setDefault("networkaddress.cache.ttl", "1");
    setDefault("sun.net.inetaddr.ttl", "1");
    Security.setProperty("networkaddress.cache.negative.ttl", "1");
    // By default the JDK sends no password to the proxy of an HTTPS URL.
    setDefault("jdk.http.auth.tunneling.disabledSchemes", "");
    setDefault(GRPC + "allocator.maxOrder", MAX_ORDER_FOR_1_MIB_CHUNKS);
    setDefault(RATIS + "allocator.maxOrder", MAX_ORDER_FOR_1_MIB_CHUNKS);
    // With twice as many, which is the default, more requests pass from one loop to another.
    String loops = Integer.toString(Math.max(2, Runtime.getRuntime().availableProcessors()));
    for (String netty : List.of(GRPC, RATIS)) {
      setDefault(netty + "eventLoopThreads", loops);
      setDefault(netty + "allocator.numDirectArenas", loops);
      setDefault(netty + "allocator.numHeapArenas", loops);
    }
    // Netty's Flight Recorder events are unused and cost a tenth of the startup time. The copy of
    // Netty in Ratis has no such events.
    setDefault(GRPC + "jfr.enabled", "false");
  }

  /**
   * Makes Netty extract its native libraries to the data directory if the temporary directory is
   * read-only or mounted with {@code noexec}. Netty deletes each file after loading it. Must be
   * called before Netty loads a library.
   */
  public static void setNativeLibraryDirectory(Path dataDir) {
    if (!canExecuteTemporaryFiles()) {
      setDefault(GRPC + "native.workdir", dataDir.toString());
      setDefault(RATIS + "native.workdir", dataDir.toString());
    }
  }

  private static boolean canExecuteTemporaryFiles() {
    // Files.createTempFile would initialize SecureRandom, which delays startup.
    File probe =
        new File(System.getProperty("java.io.tmpdir"), "quorate-probe-" + System.nanoTime());
    try {
      Files.createFile(probe.toPath());
      boolean executable = probe.setExecutable(true) && probe.canExecute();
      Files.delete(probe.toPath());
      return executable;
    } catch (IOException e) {
      return false;
    }
  }

  private static void setDefault(String name, String value) {
    if (System.getProperty(name) == null) {
      System.setProperty(name, value);
    }
  }
}
