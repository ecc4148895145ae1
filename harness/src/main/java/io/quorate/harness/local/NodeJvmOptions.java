package io.quorate.harness.local;

import io.quorate.server.Main;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Builds the JVM command line and environment of a local node, tuned for a small footprint because
 * several nodes share one machine.
 */
public final class NodeJvmOptions {
  /** The environment variable that, if set, replaces the {@link #TUNING} options. */
  static final String OVERRIDE_VARIABLE = "QUORATE_JVM_OPTS";

  /**
   * Default environment variables for a node, applied unless the user has set them.
   *
   * <p>Without these variables, glibc keeps a malloc arena of up to 64 MiB for every thread, and
   * RocksDB has many threads. glibc also returns the memory of each write batch (one or two
   * megabytes) to the kernel, which must zero the pages again for the next batch. In addition, the
   * variables make glibc request huge pages in large increments, because page faults on small pages
   * slow down startup. If the musl C library is not installed, another variable tells RocksDB so,
   * which saves RocksDB from spawning three processes to find out.
   */
  public static final Map<String, String> ENVIRONMENT = environment();

  /**
   * The server's main class. Using the CLI's main class would needlessly load the command-line
   * parser.
   */
  private static final String MAIN = Main.class.getName();

  private static final List<String> REQUIRED_OPTIONS =
      List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow");

  // C1 only: C2 pays off only after minutes, and until then it takes CPU time from elections and
  // writes when several nodes share two cores.
  // Young generation: half of the heap, with enough survivor space for log entries, which are
  // cached for a few seconds. Old-generation pauses can be as long as an election timeout.
  // Code cache: trigger a full GC only when the cache is nearly full, not whenever compiled code
  // grows by a few percent, as it does soon after load begins.
  // Huge pages: a JVM with 4 KiB pages takes much longer to exit, and its peers detect the failure
  // only after it has exited.
  // Stack traces: keep them in hot code, because the log is all there is to diagnose a failure.
  // Fast startup: generate no code for reflective calls, which each run only once; do not look for
  // profiles in the AOT cache, which has none; map the cache at its recorded address to avoid
  // relocating its pointers; compile the hottest methods first while the compile queue is long;
  // and do not enumerate locales, which a node does not need.
  private static final List<String> TUNING =
      List.of(
          "-Xms64m",
          "-Xmx256m",
          "-XX:+UseSerialGC",
          "-XX:NewRatio=1",
          "-XX:NewSize=48m",
          "-XX:SurvivorRatio=2",
          "-XX:TargetSurvivorRatio=90",
          "-XX:TieredStopAtLevel=1",
          "-XX:ReservedCodeCacheSize=64m",
          "-XX:SweeperThreshold=100",
          "-Xss512k",
          "-XX:+UseTransparentHugePages",
          // Use compact object headers, as production nodes do. The AOT cache must have been
          // recorded with the same setting.
          "-XX:+UseCompactObjectHeaders",
          "-XX:-OmitStackTraceInFastThrow",
          "-Djdk.reflect.useNativeAccessorOnly=true",
          "-Djava.locale.providers=SPI",
          // Ignore unknown options, because a future JDK may remove some of these tuning
          // options.
          "-XX:+IgnoreUnrecognizedVMOptions",
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:-AOTReplayTraining",
          "-XX:ArchiveRelocationMode=0",
          "-XX:Tier3LoadFeedback=1",
          "-XX:+ExitOnOutOfMemoryError");

  private NodeJvmOptions() {}

  private static Map<String, String> environment() {
    var environment = new HashMap<String, String>();
    environment.put("MALLOC_ARENA_MAX", "2");
    environment.put("MALLOC_MMAP_THRESHOLD_", Integer.toString(32 << 20));
    environment.put("MALLOC_TRIM_THRESHOLD_", Integer.toString(64 << 20));
    environment.put("MALLOC_TOP_PAD_", Integer.toString(32 << 20));
    environment.put("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1");
    if (!hasMusl()) environment.put("ROCKSDB_MUSL_LIBC", "false");
    return Map.copyOf(environment);
  }

  /**
   * Returns whether the musl C library is installed, possibly alongside glibc. If it is, RocksDB
   * must be left to detect which of the two libraries is in use.
   */
  private static boolean hasMusl() {
    var linkers = Path.of("/lib").toFile().list((directory, name) -> name.startsWith("ld-musl-"));
    return linkers != null && linkers.length > 0;
  }

  /**
   * Returns the JVM options of a node: the required options, plus tuning for three nodes on one
   * machine.
   */
  public static List<String> options() {
    return Stream.concat(REQUIRED_OPTIONS.stream(), TUNING.stream()).toList();
  }

  /**
   * Returns the command that starts a node, up to and including the main class. The caller appends
   * the arguments.
   */
  static List<String> command(Map<String, String> environment) {
    var classPath = classPath();
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(REQUIRED_OPTIONS);
    var override = environment.getOrDefault(OVERRIDE_VARIABLE, "");
    command.addAll(override.isBlank() ? TUNING : List.of(override.strip().split("\\s+")));
    if (isJar(classPath)) command.addAll(aotCache(Path.of(classPath)));
    else command.add("-Dlogback.configurationFile=" + loggingConfig());
    command.addAll(List.of("-cp", classPath, MAIN));
    return command;
  }

  // Returns the class path for a node's JVM. This is normally just the runnable jar, but it has
  // many entries when the code runs from an IDE or a test.
  private static String classPath() {
    var current = System.getProperty("java.class.path");
    return isJar(current) ? Path.of(current).toAbsolutePath().toString() : current;
  }

  /**
   * Returns the location of the server's Logback configuration. It must be passed to nodes
   * explicitly, because a test class path also contains the tests' configuration.
   */
  private static String loggingConfig() {
    var home = Main.class.getProtectionDomain().getCodeSource().getLocation().toString();
    return home.endsWith(".jar") ? "jar:" + home + "!/logback.xml" : home + "logback.xml";
  }

  private static boolean isJar(String classPath) {
    return classPath.endsWith(".jar") && !classPath.contains(File.pathSeparator);
  }

  /**
   * Returns the JVM options that enable the ahead-of-time (AOT) cache stored next to the jar.
   * Returns an empty list if the cache is missing or was built from other jars. If the cache was
   * recorded with a different JVM version or options, the JVM ignores the cache and starts a few
   * seconds more slowly.
   */
  public static List<String> aotCache(Path jar) {
    var cache = jar.resolveSibling("quorate.aot");
    return AotCache.isUsable(cache)
        ? List.of("-XX:AOTCache=" + cache, "-Xlog:disable", "-Xlog:all=error:stderr")
        : List.of();
  }
}
