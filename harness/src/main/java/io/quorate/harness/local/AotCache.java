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
 * Validates the ahead-of-time (AOT) caches that the build records next to the runnable jar to speed
 * up JVM startup. JDK 25.0.0 to 25.0.3 do not detect that a jar was replaced after recording, and
 * run the stale cached code. A {@code CACHE.sha256} file therefore lists the hashes of the jars
 * that each cache was built from, and they must be verified before the cache is passed to a JVM.
 */
public final class AotCache {
  private static final Map<Path, Boolean> VERIFIED = new ConcurrentHashMap<>();

  private AotCache() {}

  /**
   * Writes the checksum file that lists the hashes of the jars from which an ahead-of-time (AOT)
   * cache is built. Call this method while {@code cache} is being recorded from {@code jar} and its
   * libraries.
   */
  public static void writeChecksums(Path jar, String cache) throws IOException {
    var directory = jar.toAbsolutePath().resolveSibling("");
    var lines = new ArrayList<String>();
    for (var file : jars(directory, jar.getFileName())) {
      lines.add(sha256(directory.resolve(file)) + "  " + file);
    }
    Files.write(directory.resolve(cache + ".sha256"), lines);
  }

  /**
   * Returns the jars whose hashes go into the checksum file. Third-party jars are omitted. Their
   * file names contain their version and are listed in the runnable jar, so upgrading one changes
   * the runnable jar's hash.
   */
  private static List<Path> jars(Path directory, Path jar) throws IOException {
    var jars = new ArrayList<>(List.of(jar));
    try (var quorateJars = Files.newDirectoryStream(directory.resolve("lib"), "quorate-*.jar")) {
      quorateJars.forEach(file -> jars.add(directory.relativize(file)));
    }
    return jars;
  }

  private static String sha256(Path file) throws IOException {
    try {
      var digest = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file));
      return HexFormat.of().formatHex(digest);
    } catch (NoSuchAlgorithmException e) {
      // This cannot happen, because every JDK supports SHA-256.
      throw new IllegalStateException(e);
    }
  }

  /** Returns whether the ahead-of-time (AOT) cache exists and was built from the current jars. */
  public static boolean isUsable(Path cache) {
    return Files.exists(cache) && VERIFIED.computeIfAbsent(cache, AotCache::verify);
  }

  /**
   * Verifies that the jars still match the hashes recorded for the ahead-of-time (AOT) cache. Runs
   * {@code sha256sum}, because a freshly started JVM would need about 100 ms to compute the hashes.
   */
  private static boolean verify(Path cache) {
    try {
      return new ProcessBuilder("sha256sum", "-c", cache.getFileName() + ".sha256")
              .directory(cache.toAbsolutePath().resolveSibling("").toFile())
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start()
              .waitFor()
          == 0;
    } catch (IOException e) {
      // The cache cannot be verified without sha256sum, so the nodes start without it.
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
