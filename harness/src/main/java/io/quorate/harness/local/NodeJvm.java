package io.quorate.harness.local;

import io.quorate.server.Main;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** How the JVM of a local node is started: small, since several share one machine. */
public final class NodeJvm {
  /** When set, replaces {@link #TUNING}. */
  static final String OVERRIDE = "QUORATE_JVM_OPTS";

  /**
   * What the user has not set. glibc otherwise keeps an arena of up to 64 MiB per thread that ever
   * called malloc, and RocksDB has many; and it gives the batches of writes, a megabyte or two
   * each, back to the kernel, which clears their pages for the next one. It asks for huge pages in
   * large steps, since each first touch of a small one interrupts a start. And RocksDB would start
   * three processes to learn whether it runs on musl, which needs a file that is not there.
   */
  public static final Map<String, String> ENVIRONMENT = environment();

  /** Not the command line's: what that needs to parse its verbs would be loaded in vain. */
  private static final String MAIN = Main.class.getName();

  private static final List<String> NEEDED =
      List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow");

  // Only the first compiler: the second one's work is worth its price after minutes, and until then
  // takes the processors from elections and writes where several nodes share two cores.
  // Half of the heap for what dies young, and room there for the seconds that entries of the log
  // are cached: what grows old is collected in pauses as long as an election time-out.
  // No collection of the whole heap because compiled code has grown by some percent, as it does
  // soon after a load begins: only when its cache is nearly full.
  // Huge pages: a JVM of 4 KiB pages takes far longer to die, and its peers notice its death only
  // then.
  // Stack traces stay in hot code: the log of a failure is what the reader has.
  // For a quick start: no code is made for calls by reflection, which happen once each; no
  // profiles are looked for in the AOT cache, which has none; the cache lies where it was recorded
  // for, or each of its pointers would be changed; the compiler takes what is called most first and
  // the rest later while many methods wait for it; and no list is made of all the world's locales,
  // of which a node needs none.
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
          "-XX:MaxDirectMemorySize=168m",
          "-XX:ReservedCodeCacheSize=64m",
          "-XX:SweeperThreshold=100",
          "-Xss512k",
          "-XX:+UseTransparentHugePages",
          "-XX:+UseCompactObjectHeaders", // as deployed: a cache fits one kind of headers only
          "-XX:-OmitStackTraceInFastThrow",
          "-Djdk.reflect.useNativeAccessorOnly=true",
          "-Djava.locale.providers=SPI",
          "-XX:+IgnoreUnrecognizedVMOptions", // a JDK of tomorrow may not know all of them
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:-AOTReplayTraining",
          "-XX:ArchiveRelocationMode=0",
          "-XX:Tier3LoadFeedback=1",
          "-XX:+ExitOnOutOfMemoryError");

  private NodeJvm() {}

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

  /** Also where it lies beside glibc: then RocksDB must look closer. */
  private static boolean hasMusl() {
    var linkers = Path.of("/lib").toFile().list((folder, name) -> name.startsWith("ld-musl-"));
    return linkers != null && linkers.length > 0;
  }

  /** The options of a node's JVM: what it cannot do without, and tuning for three on a machine. */
  public static List<String> options() {
    return Stream.concat(NEEDED.stream(), TUNING.stream()).toList();
  }

  /** The command up to the main class of a node, ready for its arguments. */
  static List<String> command(Map<String, String> environment) {
    var classPath = classPath();
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(NEEDED);
    var override = environment.getOrDefault(OVERRIDE, "");
    command.addAll(override.isBlank() ? TUNING : List.of(override.strip().split("\\s+")));
    if (isJar(classPath)) command.addAll(aotCache(Path.of(classPath)));
    else command.add("-Dlogback.configurationFile=" + logging());
    command.addAll(List.of("-cp", classPath, MAIN));
    return command;
  }

  // The runnable jar normally; a real class path in an IDE or a test.
  private static String classPath() {
    var ours = System.getProperty("java.class.path");
    return isJar(ours) ? Path.of(ours).toAbsolutePath().toString() : ours;
  }

  /** The server's own: a class path of tests has another way of logging on it. */
  private static String logging() {
    var home = Main.class.getProtectionDomain().getCodeSource().getLocation().toString();
    return home.endsWith(".jar") ? "jar:" + home + "!/logback.xml" : home + "logback.xml";
  }

  private static boolean isJar(String classPath) {
    return classPath.endsWith(".jar") && !classPath.contains(File.pathSeparator);
  }

  /**
   * The cache that the build has recorded beside the jar, if it was made of this jar. The JVM
   * checks that it fits this Java and these options, and goes on without it otherwise, which costs
   * seconds and nothing else.
   */
  public static List<String> aotCache(Path jar) {
    var cache = jar.resolveSibling("quorate.aot");
    return AotCache.isUsable(cache)
        ? List.of("-XX:AOTCache=" + cache, "-Xlog:disable", "-Xlog:all=error:stderr")
        : List.of();
  }
}
