package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.harness.local.AotCache;
import io.quorate.harness.local.NodeJvmOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how an installed launcher script starts a server, with a stub in place of Java. */
@Tag("integration") // needs Linux
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ServerLauncherTest {
  private static final String LOG_SEGMENT = "data dir/groups/g/current/log_inprogress_0";
  private static final String CACHE = ".cache/quorate/launcher";

  private final Map<String, String> environment = new HashMap<>();
  private final List<String> arguments = new ArrayList<>(List.of("--config", "node.yaml"));
  @TempDir private Path root;

  @BeforeEach
  void install() throws IOException {
    write("bin/quorate", Files.readString(Path.of("../quorate")));
    write("lib/quorate/server.options", Files.readString(Path.of("server.options")));
    for (var name : List.of("quorate.jar", "lib/quorate-server.jar", "server.jsa", "server.aot")) {
      write("lib/quorate/" + name, "first");
    }
    AotCache.writeChecksums(root.resolve("lib/quorate/quorate.jar"), "server.jsa");
    write("node.yaml", "first");
    environment.put("HOME", root.toString());
    write("launcher-options", "-Dderived\n" + root.resolve("data dir") + "\n");
    var java =
        write(
            "lib/quorate/runtime/bin/java",
            """
            #!/bin/sh
            case $* in
              *LauncherOptions*) touch inspected; cat launcher-options ;;
              *) printf '%s\\n' "$@" ;;
            esac
            """);
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
  }

  @ParameterizedTest
  @CsvSource({
    "node.json, server.jsa",
    "groups/g/state/CURRENT groups/g/current/raft-meta, server.jsa", // a restored backup
    "groups/g/current/log_0-9, server.aot",
    "groups/g/current/log_0-9 groups/g/text/1/segments_1, server.aot",
    "groups/g/current/log_0-9 groups/g/vectors/1/segments_1, server.jsa",
    "groups/g/current/log_0-9 groups/g/received/vectors/1/segments_1, server.jsa",
    "mirror/state/CURRENT, server.aot",
    "mirror/state/CURRENT mirror/vectors/1/segments_1, server.jsa"
  })
  void onlyARestartWithoutAVectorIndexUsesTheLinkedCache(String files, String cache)
      throws Exception {
    for (var file : files.split(" ", -1)) write("data dir/" + file, "");
    assertEquals(List.of(cache), classCaches(start()));
  }

  @Test
  void theLinkedCacheReplacesOnlyTheVectorApi() throws Exception {
    write(LOG_SEGMENT, "");
    Files.createDirectories(root.resolve("data dir/groups/g/vectors")); // its index was dropped
    environment.put("QUORATE_JVM_OPTS", "-Xmx1g -XX:+UseParallelGC");

    var options = start();
    var omitted = new ArrayList<>(NodeJvmOptions.PRODUCTION.options());
    omitted.removeAll(options);
    assertEquals(List.of("--add-modules=jdk.incubator.vector"), omitted);
    assertTrue(options.containsAll(List.of("-Dquorate.vectorApiOmitted=true", "-Dderived")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--add-modules=jdk.incubator.vector",
        "-javaagent:agent.jar",
        "-Xshare:off",
        "-XX:SharedArchiveFile=own",
        "-XX:AOTMode=off",
        "-XX:StartFlightRecording",
        "-XX:+UseZGC",
        "-Dcom.sun.management.jmxremote",
        "@file"
      })
  void aConflictingOptionKeepsTheVectorApi(String option) throws Exception {
    write(LOG_SEGMENT, "");
    environment.put("JDK_JAVA_OPTIONS", option);

    var options = start();
    assertTrue(options.getFirst().endsWith("/server.options"), options::toString);
    assertFalse(options.contains("-Dquorate.vectorApiOmitted=true"));
    assertEquals(option.contains("AOT") ? List.of() : List.of("server.jsa"), classCaches(options));
  }

  @Test
  void aReplacedJarDisablesBothCaches() throws Exception {
    write(LOG_SEGMENT, "");
    assertEquals(List.of("server.aot"), classCaches(start()));

    var jar = root.resolve("lib/quorate/lib/quorate-server.jar");
    var modified = Files.getLastModifiedTime(jar);
    Files.setLastModifiedTime(Files.writeString(jar, "other"), modified);
    assertEquals(List.of(), classCaches(start()));
  }

  @Test
  void aRestartUsesTheStoredResult() throws Exception {
    environment.put("QUORATE_SECRET", "s3cret");
    assertTrue(recomputes());
    assertFalse(Files.readString(storedResults().getFirst()).contains("s3cret"));

    write("node.yaml", "first"); // as Kubernetes does for each new pod
    write(LOG_SEGMENT, "");
    assertFalse(recomputes());
    assertEquals(List.of("server.aot"), classCaches(start()));
  }

  @Test
  void everyInputInvalidatesTheStoredResult() throws Throwable {
    List<Executable> changes =
        List.of(
            () -> write("node.yaml", "other"),
            () -> arguments.add("--config=second.yaml"),
            () -> write("second.yaml", ""),
            () -> environment.put("QUORATE_MEMORY_BUDGET", "1GiB"),
            () -> environment.put("REPLICATION_ROLE", "replica"),
            () -> environment.put("JAVA_TOOL_OPTIONS", "-Xmx1g"),
            () -> write("quorate-7400/node.json", ""),
            () -> write("lib/quorate/server.jsa.sha256", ""));
    assertTrue(recomputes());
    for (var change : changes) {
      change.execute();
      assertTrue(recomputes(), "change " + changes.indexOf(change));
      assertFalse(recomputes(), "change " + changes.indexOf(change));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "'0::/a/b', / %s rw - cgroup2 cgroup2 rw, a/memory.max",
    "'4:memory:/pod/a', '/pod %s rw - cgroup cgroup rw,memory', a/memory.limit_in_bytes"
  })
  void aNewMemoryLimitInvalidatesTheStoredResult(String cgroup, String mount, String limit)
      throws Exception {
    write("bin/quorate", Files.readString(Path.of("../quorate")).replace("/proc/", "proc/"));
    write("proc/self/cgroup", cgroup + "\n");
    write("proc/self/mountinfo", "1 2 0:3 " + mount.replace("%s", "cgroup") + "\n");
    for (var file : List.of("proc/meminfo", "cgroup/" + limit)) {
      write(file, "1\n");
      assertTrue(recomputes());
      assertFalse(recomputes());
      write(file, "2\n");
      assertTrue(recomputes());
    }
  }

  @Test
  void noResultIsUsedIfAnInputIsUnknown() throws Exception {
    start();
    var saved = write("data dir/configured.yaml", "");
    assertTrue(recomputes());
    Files.delete(saved);

    environment.put("QUORATE_JVM_OPTS", "@file");
    start();
    assertTrue(recomputes());

    environment.put("QUORATE_JVM_OPTS", "-Dinvalid");
    write("launcher-options", "-Dderived\n");
    start();
    assertTrue(recomputes());
  }

  @Test
  void aDamagedResultIsReplaced() throws Exception {
    start();
    var file = storedResults().getFirst();
    var stored = Files.readString(file);
    for (var damaged : List.of("", stored.substring(0, 90), stored.replace("derived", "damaged"))) {
      Files.writeString(file, damaged);
      assertTrue(recomputes());
      assertFalse(recomputes());
    }
  }

  @Test
  void theResultOfAnotherUserIsIgnored() throws Exception {
    start();
    // Only root could change the file's owner, so this makes the shell's test for it fail.
    var stub = write("stub", "[() { test \"$1\" != -O && builtin [ \"$@\"; }");
    environment.put("BASH_ENV", stub.toString());
    assertTrue(recomputes());
  }

  /** A restore would refuse a data directory that contains the cache. */
  @ParameterizedTest
  @ValueSource(strings = {"node.yaml", "data dir"})
  void anUnsuitableCacheDirectoryOnlyCostsTime(String directory) throws Exception {
    environment.put("CACHE_DIRECTORY", root.resolve(directory).toString());
    start();
    assertTrue(recomputes());
    assertFalse(Files.exists(root.resolve("data dir")));
  }

  @Test
  void onlyTheOldestResultsAreDeleted() throws Exception {
    start();
    for (var i = 0; i < 70; i++) {
      Files.setLastModifiedTime(write(CACHE + "/%064d".formatted(i), ""), FileTime.fromMillis(0));
    }
    environment.put("QUORATE_NODE_NAME", "n2");
    start();
    assertEquals(64, storedResults().size());
    environment.remove("QUORATE_NODE_NAME");
    assertFalse(recomputes());
  }

  /** Runs the launcher, and returns whether it started the short-lived JVM. */
  private boolean recomputes() throws IOException, InterruptedException {
    Files.deleteIfExists(root.resolve("inspected"));
    assertTrue(start().contains("-Dderived"));
    return Files.exists(root.resolve("inspected"));
  }

  private List<Path> storedResults() throws IOException {
    try (var files = Files.list(root.resolve(CACHE))) {
      return files.toList();
    }
  }

  /** Runs the launcher, and returns the arguments of the server's JVM. */
  private List<String> start() throws IOException, InterruptedException {
    var builder = new ProcessBuilder("bash", "bin/quorate", "server");
    builder.command().addAll(arguments);
    builder.environment().keySet().retainAll(List.of("PATH"));
    builder.environment().putAll(environment);
    var process = builder.directory(root.toFile()).start();
    var output = process.inputReader().lines().toList();
    assertEquals(List.of(), process.errorReader().lines().toList());
    assertEquals(0, process.waitFor());
    return output;
  }

  private static List<String> classCaches(List<String> options) {
    return options.stream()
        .filter(option -> option.matches("-XX:(AOTCache|SharedArchiveFile)=.*"))
        .map(option -> option.substring(option.lastIndexOf('/') + 1))
        .toList();
  }

  private Path write(String name, String content) throws IOException {
    Files.createDirectories(root.resolve(name).getParent());
    return Files.writeString(root.resolve(name), content);
  }
}
