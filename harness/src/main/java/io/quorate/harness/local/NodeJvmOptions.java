package io.quorate.harness.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.quorate.server.Main;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The JVM options and environment with which a node is started. Both variants are based on the
 * resource {@code server.options}, which the launcher script reads as {@code cli/server.options}.
 */
public enum NodeJvmOptions {
  /**
   * The options of the first start of {@code quorate server}, which the benchmarks also use. They
   * always include the Vector API.
   */
  PRODUCTION("server.jsa"),

  /**
   * The production options, adjusted for short-lived nodes that share a machine: those of {@code
   * quorate up} and of the tests. See {@code docs/development/design/runtime.md}.
   */
  LOCAL("quorate.aot");

  /**
   * The environment variable with additional JVM options. If it is set, {@code quorate up} starts
   * nodes with the {@link #PRODUCTION} options and its value.
   */
  static final String OVERRIDE_VARIABLE = "QUORATE_JVM_OPTS";

  /**
   * The server's main class. Using the CLI's main class would needlessly load the command-line
   * parser.
   */
  private static final String MAIN = Main.class.getName();

  /** Local nodes omit this option, because it only helps C2 and slows down startup. */
  private static final String VECTOR_API = "--add-modules=jdk.incubator.vector";

  // C1 only: C2 pays off only after minutes, and until then it takes CPU time from elections and
  // writes when several nodes share two cores.
  // Young generation: half of the heap, with enough survivor space for log entries, which are
  // cached for a few seconds. Old-generation pauses can be as long as an election timeout.
  // Code cache: trigger a full GC only when the cache is nearly full, not whenever compiled code
  // grows by a few percent, as it does soon after load begins.
  // Fast startup: generate no code for reflective calls, which each run only once; do not look for
  // profiles in the AOT cache, which has none; and compile the hottest methods first while the
  // compile queue is long.
  private static final List<String> LOCAL_ADDITIONS =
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
          "-Djdk.reflect.useNativeAccessorOnly=true",
          // Ignore unknown options, because a future JDK may remove some of these tuning
          // options.
          "-XX:+IgnoreUnrecognizedVMOptions",
          "-XX:-AOTReplayTraining",
          "-XX:Tier3LoadFeedback=1");

  /** Selects the server's logging provider and configuration over those on a test class path. */
  private static final List<String> LOGGING =
      List.of(
          "-Dslf4j.provider=ch.qos.logback.classic.spi.LogbackServiceProvider",
          "-Dslf4j.internal.verbosity=WARN",
          "-Dlogback.configurationFile=io/quorate/server/logging/logback.xml");

  /** The file name of the AOT cache or CDS archive that the build records for these options. */
  private final String cacheName;

  NodeJvmOptions(String cacheName) {
    this.cacheName = cacheName;
  }

  /** Returns the JVM options of a node. The production options do not include a heap size. */
  public List<String> options() {
    var production = readServerOptions();
    if (this == PRODUCTION) return production;
    var shared = production.stream().filter(option -> !option.equals(VECTOR_API));
    return Stream.concat(shared, LOCAL_ADDITIONS.stream()).toList();
  }

  private static List<String> readServerOptions() {
    try (var file = requireNonNull(NodeJvmOptions.class.getResourceAsStream("server.options"))) {
      return new String(file.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the default environment variables of a node, which apply unless the user has set them.
   */
  public Map<String, String> environment() {
    // The launcher script sets the same three variables. Without them, glibc keeps a malloc arena
    // of up to 64 MiB for each of RocksDB's threads, and returns the memory of each write batch to
    // the kernel, which must zero the pages again for the next batch.
    var environment = new HashMap<String, String>();
    environment.put("MALLOC_ARENA_MAX", "2");
    environment.put("MALLOC_MMAP_THRESHOLD_", Integer.toString(32 << 20));
    environment.put("MALLOC_TRIM_THRESHOLD_", Integer.toString(64 << 20));
    if (this == LOCAL) {
      // Request huge pages in large increments, because page faults slow down startup.
      environment.put("MALLOC_TOP_PAD_", Integer.toString(32 << 20));
      environment.put("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1");
    }
    // This saves RocksDB from spawning three processes to detect the C library.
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

  /** Returns the variant that {@code quorate up} uses with the caller's environment variables. */
  static NodeJvmOptions selectedBy(Map<String, String> environment) {
    return userOptions(environment).isEmpty() ? LOCAL : PRODUCTION;
  }

  private static List<String> userOptions(Map<String, String> environment) {
    var value = environment.getOrDefault(OVERRIDE_VARIABLE, "");
    return value.isBlank() ? List.of() : List.of(value.strip().split("\\s+"));
  }

  /**
   * Returns the command with which {@code quorate up} starts a node from this JVM's class path.
   *
   * @param libraries a directory whose jars precede that class path, if it exists. It is ignored
   *     for the runnable jar with an AOT cache, which needs no other jars and must come first.
   */
  List<String> command(Map<String, String> environment, Path libraries) {
    var classPath = classPath();
    var hasCache = isJar(classPath) && !aotCache(Path.of(classPath)).isEmpty();
    if (!hasCache && Files.isDirectory(libraries)) {
      classPath = libraries.toAbsolutePath() + "/*" + File.pathSeparator + classPath;
    }
    var additions = new ArrayList<>(userOptions(environment));
    if (!isJar(classPath)) additions.addAll(LOGGING);
    return command(additions, classPath, MAIN);
  }

  /**
   * Returns the command that starts a node, up to and including the main class. It uses the AOT
   * cache next to the first entry of the class path, if there is one.
   *
   * @param additions JVM options that override those of this variant
   */
  public List<String> command(List<String> additions, String classPath, String mainClass) {
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(options());
    command.addAll(additions);
    var first = classPath.split(File.pathSeparator, 2)[0];
    if (isJar(first)) command.addAll(aotCache(Path.of(first)));
    command.addAll(List.of("-cp", classPath, mainClass));
    return command;
  }

  // Returns the class path for a node's JVM. This is normally just the runnable jar, but it has
  // many entries when the code runs from an IDE or a test.
  private static String classPath() {
    var current = System.getProperty("java.class.path");
    return isJar(current) ? Path.of(current).toAbsolutePath().toString() : current;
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
  List<String> aotCache(Path jar) {
    var cache = jar.resolveSibling(cacheName);
    if (!AotCache.isUsable(cache)) return List.of();
    // With the Vector API, the JVM logs a harmless error about the cache's module graph.
    return this == PRODUCTION
        ? List.of("-XX:SharedArchiveFile=" + cache, "-Xlog:aot*=off", "-Xlog:cds*=off")
        : List.of("-XX:AOTCache=" + cache, "-Xlog:disable", "-Xlog:all=error:stderr");
  }
}
