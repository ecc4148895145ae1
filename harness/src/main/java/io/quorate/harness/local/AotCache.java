package io.quorate.harness.local;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What the build has recorded beside the runnable jar so that a JVM starts faster. JDK 25.0.0 to
 * 25.0.3 do not notice that a jar was replaced since, and run its old code. So {@code CACHE.sha256}
 * has the hashes of the jars that a cache was made of, and whoever names a cache to a JVM compares
 * them first.
 */
public final class AotCache {
  private static final Map<Path, Boolean> COMPARED = new ConcurrentHashMap<>();

  private AotCache() {}

  /** To be called while {@code cache} is recorded from {@code jar} and its libraries. */
  public static void seal(Path jar, String cache) throws IOException {
    var folder = jar.toAbsolutePath().resolveSibling("");
    var lines = new ArrayList<String>();
    for (var file : jars(folder, jar.getFileName())) {
      lines.add(sha256(folder.resolve(file)) + "  " + file);
    }
    Files.write(folder.resolve(cache + ".sha256"), lines);
  }

  /** Those of other makers have their version in their name, and the runnable jar lists them. */
  private static List<Path> jars(Path folder, Path jar) throws IOException {
    var jars = new ArrayList<>(List.of(jar));
    try (var ours = Files.newDirectoryStream(folder.resolve("lib"), "quorate-*.jar")) {
      ours.forEach(each -> jars.add(folder.relativize(each)));
    }
    return jars;
  }

  private static String sha256(Path file) throws IOException {
    try {
      var digest = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file));
      return HexFormat.of().formatHex(digest);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e); // every JDK has it
    }
  }

  /** Whether it is there and was made of the jars that are there now. */
  static boolean isUsable(Path cache) {
    return Files.exists(cache) && COMPARED.computeIfAbsent(cache, AotCache::compare);
  }

  /** By a process: a JVM that has just started takes a tenth of a second for these hashes. */
  private static boolean compare(Path cache) {
    try {
      return new ProcessBuilder("sha256sum", "-c", cache.getFileName() + ".sha256")
              .directory(cache.toAbsolutePath().resolveSibling("").toFile())
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start()
              .waitFor()
          == 0;
    } catch (IOException e) {
      return false; // no such program: nodes start without the cache
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
