package io.quorate.server.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.repository.BackupCipher;
import io.quorate.server.backup.repository.Repository;
import io.quorate.server.backup.repository.ScratchDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the catalog, which lists the backups and restores in a repository. Not
 * thread-safe.
 *
 * <p>Each entry is an immutable object named {@code catalog/SEQUENCE.HASH.json}. No conditional
 * writes are needed, and entries are cached by name, so reloading an unchanged catalog takes only
 * two list requests.
 */
public final class CatalogStore {
  private static final Logger LOG = LoggerFactory.getLogger(CatalogStore.class);

  static final String PREFIX = "catalog/";
  private static final Pattern NAME =
      Pattern.compile(PREFIX + "([0-9]{10,18})\\.([0-9a-f]{16})\\.json");

  private final Repository repository;
  private final String keyId;

  /**
   * The cached catalog entries. A stored entry is keyed by its object name, and an entry derived
   * from a manifest by the name of that manifest.
   */
  private final Map<String, CatalogEntry> cache = new HashMap<>();

  private final Map<String, BackupCatalog.Unknown> unreadable = new HashMap<>();

  CatalogStore(Repository repository) {
    this.repository = repository;
    this.keyId = repository.keyId();
  }

  /** Reads the catalog. If a group ID is given, that cluster's timeline counts as current. */
  BackupCatalog load(@Nullable String selected) throws IOException {
    // List the manifests before the catalog entries. An entry is written before its manifest and
    // deleted after it, so this order avoids seeing a new manifest without its entry.
    Set<String> manifests =
        new HashSet<>(repository.withoutKey().list(BackupStore.MANIFESTS).keySet());
    Set<String> names = repository.withoutKey().list(PREFIX).keySet();
    cache.keySet().removeIf(name -> !names.contains(name) && !manifests.contains(name));
    unreadable.keySet().retainAll(manifests);
    List<CatalogEntry> entries = new ArrayList<>();
    long sequence = 0;
    String problem = "";
    // The names sort by sequence number, so this loop visits the oldest catalog entry first.
    for (String name : names) {
      Matcher parts = NAME.matcher(name);
      if (!parts.matches()) {
        continue;
      }
      sequence = Math.max(sequence, Long.parseLong(parts.group(1)));
      try {
        CatalogEntry entry = read(name, parts.group(2));
        if (!entry.describesBackup() || manifests.remove(entry.manifest())) {
          entries.add(entry);
          problem = "";
        }
      } catch (NoSuchFileException e) {
        LOG.debug("{} was pruned after it was listed", name, e);
      } catch (JsonProcessingException | IllegalArgumentException e) {
        problem = "%s in %s cannot be read: %s".formatted(name, repository, e.getMessage());
      }
    }
    List<BackupCatalog.Unknown> unknown = new ArrayList<>();
    for (String manifest : manifests) {
      derive(manifest);
      Optional.ofNullable(cache.get(manifest)).ifPresent(entries::add);
      Optional.ofNullable(unreadable.get(manifest)).ifPresent(unknown::add);
    }
    return new BackupCatalog(entries, unknown, sequence + 1, problem, selected);
  }

  private CatalogEntry read(String name, String hash) throws IOException {
    CatalogEntry entry = cache.get(name);
    if (entry == null) {
      byte[] json = repository.withoutKey().read(name);
      if (!Repository.hash(json).equals(hash)) {
        throw new IllegalArgumentException("its content does not match the checksum in its name");
      }
      entry = BackupManifest.parse(json, CatalogEntry.FORMAT, CatalogEntry.class);
      cache.put(name, entry);
    }
    return entry;
  }

  /** Derives a catalog entry from the manifest of a backup that has none, and caches the result. */
  private void derive(String manifest) throws IOException {
    Matcher parts = BackupStore.MANIFEST.matcher(manifest);
    if (!parts.matches() || cache.containsKey(manifest) || unreadable.containsKey(manifest)) {
      return;
    }
    String id = parts.group(1);
    byte[] json;
    try {
      json = repository.withoutKey().read(manifest);
      if (BackupCipher.isEncrypted(json) == keyId.isEmpty()) {
        unreadable.put(
            manifest, new BackupCatalog.Unknown(id, manifest, BackupCipher.isEncrypted(json), ""));
        return;
      }
      json = keyId.isEmpty() ? json : repository.read(manifest);
    } catch (NoSuchFileException pruned) {
      return;
    } catch (RequestException undecryptable) {
      unreadable.put(manifest, new BackupCatalog.Unknown(id, manifest, true, ""));
      return;
    }
    try {
      cache.put(
          manifest,
          CatalogEntry.derive(BackupStore.parseManifest(manifest, json), manifest, keyId));
    } catch (RequestException e) {
      String damage = e.error().getMessage();
      unreadable.put(manifest, new BackupCatalog.Unknown(id, manifest, !keyId.isEmpty(), damage));
    }
  }

  /**
   * Stores an entry in the backup catalog. No lock is needed, because concurrent writers are
   * allowed to use the same sequence number.
   */
  public void add(CatalogEntry entry) throws IOException {
    byte[] json = BackupManifest.toJson(entry);
    String name =
        String.format(
            Locale.ROOT, "%s%010d.%s.json", PREFIX, entry.sequence(), Repository.hash(json));
    try (var scratch = new ScratchDirectory()) {
      Path file = Files.write(scratch.directory().resolve("entry.json"), json);
      repository.withoutKey().put(name, file);
    }
  }

  /**
   * Deletes the catalog entries of backups that were pruned or that failed. The caller must have
   * locked the repository for pruning.
   */
  void deleteObsolete() throws IOException {
    Set<CatalogEntry> current = new HashSet<>(load(null).backups());
    for (Map.Entry<String, CatalogEntry> stored : cache.entrySet()) {
      if (stored.getKey().startsWith(PREFIX)
          && stored.getValue().describesBackup()
          && !current.contains(stored.getValue())) {
        repository.withoutKey().delete(stored.getKey());
      }
    }
  }
}
