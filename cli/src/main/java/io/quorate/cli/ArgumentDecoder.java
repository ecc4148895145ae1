package io.quorate.cli;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** Decodes the command-line arguments as UTF-8, regardless of the locale. */
final class ArgumentDecoder {
  private ArgumentDecoder() {}

  /*
   * In the C locale, which is common in containers and cron jobs, the JVM decodes arguments as
   * ASCII, so other characters are lost before main is called. Keys and values must not depend on
   * the locale, so this method rereads the raw bytes from /proc/self/cmdline.
   */
  static String[] utf8(String[] args) {
    var encoding = System.getProperty("sun.jnu.encoding", "UTF-8");
    if (Charset.forName(encoding).equals(StandardCharsets.UTF_8)) return args;
    try {
      var line =
          new String(Files.readAllBytes(Path.of("/proc/self/cmdline")), StandardCharsets.UTF_8);
      // Each argument ends with a NUL byte, so the last element is empty.
      var all = line.split("\0", -1);
      var end = all.length - 1;
      return end < args.length ? args : Arrays.copyOfRange(all, end - args.length, end);
    } catch (IOException e) {
      // Keep the arguments as the JVM decoded them, because /proc exists only on Linux.
      return args;
    }
  }
}
