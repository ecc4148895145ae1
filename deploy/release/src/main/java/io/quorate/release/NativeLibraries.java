package io.quorate.release;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Moves one platform's JNI libraries from the jars to the Java runtime, and deletes those of the
 * other platforms. The JVM searches its own library directory first, so an installed node or
 * command never has to extract a library to a writable and executable directory.
 */
final class NativeLibraries {
  private static final Pattern ANY_PLATFORM = Pattern.compile(".*\\.(so|dll|dylib|jnilib|a)");

  /** Matches the paths of the libraries of RocksDB, Netty, Snappy and Zstandard, in that order. */
  private final Pattern platform;

  private final Path destination;

  NativeLibraries(String architecture, Path runtime) {
    platform =
        Pattern.compile(
            switch (architecture) {
              case "amd64" -> "-linux64\\.so|_x86_64\\.so|/Linux/x86_64/|/linux/amd64/";
              case "arm64" -> "-linux-aarch64\\.so|_aarch_64\\.so|/Linux/aarch64/|/linux/aarch64/";
              default ->
                  throw new IllegalArgumentException("unsupported architecture: " + architecture);
            });
    destination = runtime.resolve("lib");
  }

  /** Modifies the jar in place. A jar without native libraries is left unchanged. */
  void moveFrom(Path jar) throws IOException {
    try (var contents = FileSystems.newFileSystem(jar)) {
      List<Path> libraries;
      try (var files = Files.walk(contents.getPath("/"))) {
        libraries = files.filter(file -> ANY_PLATFORM.matcher(file.toString()).matches()).toList();
      }
      var moved = false;
      for (var library : libraries) {
        if (platform.matcher(library.toString()).find()) {
          Files.copy(library, destination.resolve(String.valueOf(library.getFileName())));
          moved = true;
        }
        Files.delete(library);
      }
      if (!libraries.isEmpty() && !moved) {
        throw new IOException(jar + " has no native library that matches " + platform);
      }
      // Unlike the other libraries, Snappy searches the library path only if it is told to.
      if (Files.exists(contents.getPath("org/xerial/snappy"))) {
        Files.writeString(
            contents.getPath("org-xerial-snappy.properties"),
            "org.xerial.snappy.use.systemlib=true\n");
      }
    }
  }
}
