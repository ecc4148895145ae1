package io.quorate.store;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.JarURLConnection;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.jar.JarEntry;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/**
 * RocksDB's native library, which lies in its jar and must be a file to be loaded. By itself
 * RocksDB writes that file to the temporary folder at every start, 17 MB, and a process that is
 * killed leaves it there. A server takes the file that the build has left beside the jar, for all
 * nodes of a machine; where there is none it keeps one beside its data.
 */
public final class RocksLibrary {
  private static boolean loaded; // guarded by the class

  private RocksLibrary() {}

  /** From beside the jar or else from the temporary folder, unless it is loaded already. */
  static synchronized void load() {
    if (!loaded && !loadsFromBesideJar()) {
      RocksDB.loadLibrary();
    }
    loaded = true;
  }

  private static boolean loadsFromBesideJar() {
    try {
      return Packed.find().loadsFromBesideJar();
    } catch (IOException | RuntimeException e) {
      return false; // its jar is no plain file, say
    }
  }

  /** Leaves the library where {@link #loadFrom} looks first: beside RocksDB's jar. */
  public static void unpackBesideJar() throws IOException {
    Packed packed = Packed.find();
    packed.extractTo(packed.besideJar());
  }

  /**
   * From beside the jar, or from a folder of the caller's own, where it stays for the next start;
   * from the temporary folder if that is not possible. Does nothing when it is loaded already.
   *
   * @return why it is in the temporary folder
   */
  public static synchronized Optional<String> loadFrom(Path folder) {
    if (loaded) {
      return Optional.empty();
    }
    try {
      Packed packed = Packed.find();
      if (packed.loadsFromBesideJar()) {
        DurableFiles.deleteTree(folder); // of a start without it
      } else {
        RocksDB.loadLibrary(List.of(packed.extractTo(folder).toString()));
      }
      loaded = true;
      return Optional.empty();
    } catch (IOException | RuntimeException | UnsatisfiedLinkError e) {
      load();
      return Optional.of(String.valueOf(e));
    }
  }

  /**
   * The library in its jar.
   *
   * @param fileName under which RocksDB looks for it in a folder
   */
  record Packed(JarURLConnection jar, JarEntry entry, String fileName) {
    static Packed find() throws IOException {
      String name = Environment.getJniLibraryFileName("rocksdb");
      URL resource = RocksDB.class.getClassLoader().getResource(name);
      if (resource == null || !(resource.openConnection() instanceof JarURLConnection jar)) {
        throw new IOException("there is no " + name + " in a jar");
      }
      return new Packed(jar, jar.getJarEntry(), Environment.getJniLibraryFileName("rocksdbjni"));
    }

    String version() {
      return "%08x".formatted(entry.getCrc());
    }

    Path besideJar() {
      return Path.of(URI.create(jar.getJarFileURL().toString())).resolveSibling("native");
    }

    /** Its size alone is compared: it is as trustworthy as the jar, which nobody reads through. */
    boolean loadsFromBesideJar() throws IOException {
      Path home = besideJar().resolve(version());
      if (!hasSize(home.resolve(fileName))) {
        return false;
      }
      try {
        RocksDB.loadLibrary(List.of(home.toString()));
        return true;
      } catch (UnsatisfiedLinkError e) {
        return false; // a file system that nothing may be run from, say
      }
    }

    /** Makes sure that a folder within {@code folder} has it, and nothing is beside that. */
    Path extractTo(Path folder) throws IOException {
      Path home = folder.resolve(version());
      Path file = home.resolve(fileName);
      if (!hasSize(file) || crc(file) != entry.getCrc()) {
        Files.createDirectories(home);
        Path part = home.resolve(fileName + ".part");
        try (InputStream from = jar.getInputStream()) {
          Files.copy(from, part, StandardCopyOption.REPLACE_EXISTING);
          Files.move(
              part, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } finally {
          Files.deleteIfExists(part); // of a full disk, which needs the space
        }
      }
      deleteOthers(folder, home);
      return home;
    }

    boolean hasSize(Path file) throws IOException {
      return Files.isRegularFile(file) && Files.size(file) == entry.getSize();
    }
  }

  private static long crc(Path file) throws IOException {
    var crc = new CRC32();
    try (var in = new CheckedInputStream(Files.newInputStream(file), crc)) {
      in.transferTo(OutputStream.nullOutputStream());
    }
    return crc.getValue();
  }

  /** Of versions before. */
  private static void deleteOthers(Path folder, Path home) throws IOException {
    List<Path> entries;
    try (var listed = Files.list(folder)) {
      entries = listed.toList();
    }
    for (Path entry : entries) {
      if (!entry.equals(home)) {
        DurableFiles.deleteTree(entry);
      }
    }
  }
}
