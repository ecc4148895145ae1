package io.quorate.store;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

class RocksLibraryTest {
  /**
   * The full test class path. Surefire hides it in a jar manifest, so {@code java.class.path} is
   * only a fallback.
   */
  private static final String CLASS_PATH =
      System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));

  @Test
  void reusesAnIntactLibraryAndReplacesACorruptOne(@TempDir Path directory) throws IOException {
    Files.createDirectories(directory.resolve("previous version").resolve("x"));
    Path versionDirectory = RocksLibrary.PackagedLibrary.find().extractTo(directory);
    try (var entries = Files.list(directory)) {
      assertEquals(List.of(versionDirectory), entries.toList());
    }
    Path file;
    try (var files = Files.list(versionDirectory)) {
      file = files.toList().getFirst();
    }
    byte[] intact = Files.readAllBytes(file);
    Object sameFile = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    assertEquals(versionDirectory, RocksLibrary.PackagedLibrary.find().extractTo(directory));
    assertEquals(sameFile, Files.readAttributes(file, BasicFileAttributes.class).fileKey());

    byte[] damaged = intact.clone();
    damaged[damaged.length / 2] ^= 1;
    Files.write(file, damaged);
    RocksLibrary.PackagedLibrary.find().extractTo(directory);
    assertArrayEquals(intact, Files.readAllBytes(file));
  }

  @Test
  void killedServerLeavesNothingInTheTemporaryDirectory(
      @TempDir Path directory, @TempDir Path temporary) throws Exception {
    // An embedded node may have a relative data directory.
    assertLoads(
        CLASS_PATH, temporary, Path.of("").toAbsolutePath().relativize(directory).toString());
    assertEquals(1, entries(directory).size());
    assertEquals(List.of(), entries(temporary));
  }

  @Test
  void prefersTheSharedLibraryNextToTheJar(
      @TempDir Path directory, @TempDir Path temporary, @TempDir Path lib) throws Exception {
    Files.createDirectories(directory.resolve("left by an earlier start"));
    Path jar = Path.of(RocksDB.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    Path copy = Files.copy(jar, lib.resolve("rocksdb.jar"));
    String classPath = CLASS_PATH.replace(jar.toString(), copy.toString());
    assertLoads(classPath, temporary, directory.toString(), "extract next to the jar first");
    assertTrue(Files.notExists(directory));
    assertEquals(List.of(lib.resolve("native"), copy), entries(lib));
    assertEquals(List.of(), entries(temporary));
  }

  private static List<Path> entries(Path directory) throws IOException {
    try (var entries = Files.list(directory)) {
      return entries.sorted().toList();
    }
  }

  /**
   * Asserts that the library loads in a child process. A separate process is needed because a JVM
   * loads a native library only once.
   */
  private static void assertLoads(String classPath, Path temporary, String... arguments)
      throws Exception {
    List<String> command = new ArrayList<>();
    command.add(ProcessHandle.current().info().command().orElseThrow());
    command.add("--enable-native-access=ALL-UNNAMED");
    command.add("--sun-misc-unsafe-memory-access=allow");
    command.add("-Djava.io.tmpdir=" + temporary);
    command.addAll(List.of("-cp", classPath, RocksLibraryTest.class.getName()));
    command.addAll(List.of(arguments));
    Process server =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    String output = new String(server.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals("loaded from a directory", output.strip());
    assertEquals(KILLED, server.waitFor());
  }

  private static final int KILLED = 9;

  /** Loads and uses the library, then halts the JVM without running shutdown hooks. */
  public static void main(String[] arguments) throws IOException {
    if (arguments.length > 1) {
      RocksLibrary.extractNextToJar();
    }
    Optional<String> fallbackReason = RocksLibrary.loadFrom(Path.of(arguments[0]));
    try (var options = new Options()) {
      options.setCreateIfMissing(true);
    }
    System.out.println(fallbackReason.orElse("loaded from a directory"));
    System.out.flush();
    Runtime.getRuntime().halt(KILLED);
  }

  @Test
  void nativeLibraryLoadsOnThisPlatform(@TempDir Path directory) throws RocksDBException {
    try (var options = new Options().setCreateIfMissing(true);
        var db = RocksDB.open(options, directory.toString())) {
      db.put(new byte[] {1}, new byte[] {2});
      assertArrayEquals(new byte[] {2}, db.get(new byte[] {1}));
    }
  }
}
