package io.quorate.server.backup.repository;

import io.quorate.server.api.RequestException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Wraps a repository to encrypt and authenticate its objects, so that they cannot be read or forged
 * without the key. Object names and sizes are not hidden.
 */
public final class EncryptedRepository implements Repository {
  private final Repository delegate;
  private final BackupCipher cipher;
  private final ScratchDirectory scratch = new ScratchDirectory();

  public EncryptedRepository(Repository delegate, BackupCipher cipher) {
    this.delegate = delegate;
    this.cipher = cipher;
  }

  @Override
  public String keyId() {
    return cipher.id();
  }

  @Override
  public void put(String name, Path file) throws IOException {
    Path encrypted = file.resolveSibling(file.getFileName() + ".sealed");
    try (InputStream from = Files.newInputStream(file);
        OutputStream to = Files.newOutputStream(encrypted)) {
      cipher.encrypt(from, to);
    }
    Files.delete(file);
    delegate.put(storedName(name), encrypted);
    Files.deleteIfExists(encrypted);
  }

  @Override
  public void write(String name, byte[] content) throws IOException {
    var encrypted = new ByteArrayOutputStream();
    cipher.encrypt(new ByteArrayInputStream(content), encrypted);
    delegate.write(storedName(name), encrypted.toByteArray());
  }

  @Override
  public List<String> directories(String prefix) throws IOException {
    return delegate.directories(prefix);
  }

  @Override
  public boolean contains(String name) throws IOException {
    return delegate.contains(storedName(name));
  }

  @Override
  public byte[] read(String name) throws IOException {
    var content = new ByteArrayOutputStream();
    decrypt(name, new ByteArrayInputStream(delegate.read(storedName(name))), content);
    return content.toByteArray();
  }

  @Override
  public void get(String name, Path target) throws IOException {
    Path encrypted = target.resolveSibling(target.getFileName() + ".sealed");
    try {
      delegate.get(storedName(name), encrypted);
      try (InputStream from = Files.newInputStream(encrypted);
          OutputStream to = Files.newOutputStream(target)) {
        decrypt(name, from, to);
      }
    } finally {
      // Delete the temporary encrypted file, because a leftover file would make a retry fail.
      Files.deleteIfExists(encrypted);
    }
  }

  private void decrypt(String name, InputStream encrypted, OutputStream content)
      throws IOException {
    if (!cipher.decrypt(encrypted, content)) {
      throw RequestException.corrupt(
          "%s in %s was encrypted with another key, or is damaged".formatted(name, delegate));
    }
  }

  @Override
  public Repository withoutKey() {
    return delegate;
  }

  /**
   * Appends the key ID to the names of data files, so that backups with different keys never share
   * an object.
   */
  @Override
  public String storedName(String name) {
    return name.startsWith(OBJECTS) ? name + "." + cipher.id() : name;
  }

  @Override
  public Optional<Path> file(String name) {
    return Optional.empty();
  }

  @Override
  public SortedMap<String, Long> list(String prefix) throws IOException {
    String suffix = storedName(prefix).substring(prefix.length());
    SortedMap<String, Long> sizes = new TreeMap<>();
    delegate
        .list(prefix)
        .forEach((name, size) -> {
          if (name.endsWith(suffix)) {
            sizes.put(
                name.substring(0, name.length() - suffix.length()),
                BackupCipher.plaintextSize(size));
          }
        });
    return sizes;
  }

  @Override
  public void delete(String name) throws IOException {
    delegate.delete(storedName(name));
  }

  /**
   * Returns a temporary directory on the local disk. Files in it are not encrypted yet, so they
   * must not be staged inside the backup repository.
   */
  @Override
  public Path scratch() throws IOException {
    return scratch.directory();
  }

  @Override
  public Closeable lock(Operation work) throws IOException {
    Closeable lock = delegate.lock(work);
    return () -> {
      try (lock) {
        scratch.close();
      }
    };
  }

  @Override
  public boolean isInitialized() throws IOException {
    return delegate.isInitialized();
  }

  @Override
  public String toString() {
    return delegate.toString();
  }
}
