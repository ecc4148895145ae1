package io.quorate.server.backup;

import io.quorate.server.api.RequestException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A place whose contents only the holder of a key can read or make. Names are not hidden, nor
 * sizes.
 */
final class EncryptedRepository implements Repository {
  private final Repository place;
  private final BackupCipher seal;
  private final ScratchDirectory scratch = new ScratchDirectory();

  EncryptedRepository(Repository place, BackupCipher seal) {
    this.place = place;
    this.seal = seal;
  }

  String keyId() {
    return seal.id();
  }

  @Override
  public void put(String name, Path file) throws IOException {
    Path sealed = file.resolveSibling(file.getFileName() + ".sealed");
    try (InputStream from = Files.newInputStream(file);
        OutputStream to = Files.newOutputStream(sealed)) {
      seal.encrypt(from, to);
    }
    Files.delete(file);
    place.put(nameWithoutKey(name), sealed);
    Files.deleteIfExists(sealed);
  }

  @Override
  public byte[] read(String name) throws IOException {
    var content = new ByteArrayOutputStream();
    open(name, new ByteArrayInputStream(place.read(nameWithoutKey(name))), content);
    return content.toByteArray();
  }

  @Override
  public void get(String name, Path target) throws IOException {
    Path sealed = target.resolveSibling(target.getFileName() + ".sealed");
    try {
      place.get(nameWithoutKey(name), sealed);
      try (InputStream from = Files.newInputStream(sealed);
          OutputStream to = Files.newOutputStream(target)) {
        open(name, from, to);
      }
    } finally {
      Files.deleteIfExists(sealed); // whoever finds the file damaged copies it there again
    }
  }

  private void open(String name, InputStream sealed, OutputStream content) throws IOException {
    if (!seal.decrypt(sealed, content)) {
      throw RequestException.corrupt(
          "%s in %s was encrypted with another key, or is damaged".formatted(name, place));
    }
  }

  @Override
  public Repository withoutKey() {
    return place;
  }

  /** Files of backups with other keys are other files. */
  @Override
  public String nameWithoutKey(String name) {
    return name.startsWith(BackupManifest.OBJECTS) ? name + "." + seal.id() : name;
  }

  @Override
  public Optional<Path> file(String name) {
    return Optional.empty();
  }

  @Override
  public SortedMap<String, Long> list(String prefix) throws IOException {
    String suffix = nameWithoutKey(prefix).substring(prefix.length());
    SortedMap<String, Long> sizes = new TreeMap<>();
    place
        .list(prefix)
        .forEach(
            (name, size) -> {
              if (name.endsWith(suffix)) {
                sizes.put(
                    name.substring(0, name.length() - suffix.length()),
                    BackupCipher.openSize(size));
              }
            });
    return sizes;
  }

  @Override
  public void delete(String name) throws IOException {
    place.delete(nameWithoutKey(name));
  }

  /** Not the place's own: what is on its way is not encrypted yet. */
  @Override
  public Path scratch() throws IOException {
    return scratch.folder();
  }

  @Override
  public Closeable lock(Work work) throws IOException {
    Closeable lock = place.lock(work);
    return () -> {
      try (lock) {
        scratch.close();
      }
    };
  }

  @Override
  public boolean isBegun() throws IOException {
    return place.isBegun();
  }

  @Override
  public String toString() {
    return place.toString();
  }
}
