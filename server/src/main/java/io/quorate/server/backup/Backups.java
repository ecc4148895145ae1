package io.quorate.server.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.quorate.command.TermIndex;
import io.quorate.engine.StateProof;
import io.quorate.server.api.RequestException;
import io.quorate.store.Checkpoint;
import io.quorate.store.CorruptStateException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The backups in one place. For one thread. */
public final class Backups {
  private static final String MANIFESTS = "backups/";

  /** Digits of a manifest's SHA-256 in its name. */
  private static final int HASH_DIGITS = 16;

  private static final Pattern OTHER_SCHEME = Pattern.compile("^[A-Za-z][A-Za-z0-9+.-]+:/");

  private static final Pattern MANIFEST =
      Pattern.compile(MANIFESTS + "([0-9-]+)\\.([0-9a-f]{" + HASH_DIGITS + "})\\.json");

  private final BackupPlace place;
  private final Progress progress;

  /**
   * One that is in the list.
   *
   * @param name of its manifest
   * @param backup null = the manifest cannot be read
   * @param problem why it cannot be restored; empty = nothing is known against it
   */
  public record Listed(String id, String name, @Nullable Backup backup, String problem) {
    /** Of which cluster it is; empty = the manifest cannot be read. */
    Optional<String> group() {
      return Optional.ofNullable(backup).map(Backup::groupId);
    }

    private TermIndex end() {
      return backup == null ? TermIndex.NONE : new TermIndex(backup.term(), backup.index());
    }

    /** Whether it can be restored, as far as the list can say. */
    public boolean isWhole() {
      return problem.isEmpty();
    }
  }

  /**
   * What {@link #prune} has deleted.
   *
   * @param backups ids
   * @param unreadable ids of those that stay since they cannot be read, and with them every file:
   *     nobody knows which they need
   */
  public record Pruned(List<String> backups, int files, long bytes, List<String> unreadable) {}

  Backups(BackupPlace place, Progress progress) {
    this.place = place;
    this.progress = progress;
  }

  /**
   * In a folder, which need not exist, or in a bucket.
   *
   * @param where a path, or {@code s3://BUCKET/PREFIX}
   * @param keyFile of those that are encrypted; null = they are not
   */
  public static Backups at(String where, @Nullable Path keyFile, Progress progress)
      throws IOException {
    if (!where.startsWith("s3://") && OTHER_SCHEME.matcher(where).find()) {
      throw new IllegalArgumentException(
          "\"%s\" is neither a folder nor s3://BUCKET/PREFIX".formatted(where));
    }
    BackupPlace place =
        where.startsWith("s3://") ? S3Place.of(where) : new FolderPlace(Path.of(where));
    return new Backups(
        keyFile == null ? place : new SealedPlace(place, Seal.read(keyFile)), progress);
  }

  BackupPlace place() {
    return place;
  }

  Progress progress() {
    return progress;
  }

  // ---- which there are ----

  /**
   * Oldest first, those of each cluster by its log: clocks may have been wrong. Looks whether all
   * files are there, and not into them.
   */
  public List<Listed> list() throws IOException {
    SortedMap<String, Long> objects = place.list(Backup.OBJECTS);
    List<Listed> found = new ArrayList<>();
    for (String name : place.list(MANIFESTS).keySet()) {
      Matcher manifest = MANIFEST.matcher(name);
      if (manifest.matches()) {
        try {
          found.add(listed(name, manifest.group(1), manifest.group(2), objects));
        } catch (NoSuchFileException e) {
          // Somebody has deleted it since.
        }
      }
    }
    Map<String, Iterator<Listed>> byLog = new HashMap<>();
    found.stream()
        .sorted(Comparator.comparing(Listed::end))
        .collect(Collectors.groupingBy(each -> each.group().orElse("")))
        .forEach((group, all) -> byLog.put(group, all.iterator()));
    return found.stream()
        .map(each -> Objects.requireNonNull(byLog.get(each.group().orElse(""))).next())
        .toList();
  }

  private Listed listed(String name, String id, String hash, Map<String, Long> objects)
      throws IOException {
    try {
      byte[] json = place.read(name);
      if (Seal.isOn(json)) {
        return new Listed(
            id,
            name,
            null,
            name
                + " is encrypted: name the file with its key (--key-file, or backup.key_file of a"
                + " node)");
      }
      if (!Sha256.of(json).startsWith(hash)) {
        return new Listed(id, name, null, name + " is damaged: its SHA-256 is not in its name");
      }
      Backup backup = Backup.parse(json);
      return backup.id().equals(id)
          ? new Listed(id, name, backup, missing(backup, objects))
          : new Listed(id, name, null, name + " is the manifest of " + backup.id());
    } catch (RequestException damaged) {
      return new Listed(id, name, null, damaged.error().getMessage());
    } catch (JsonProcessingException | IllegalArgumentException e) {
      return new Listed(id, name, null, name + " cannot be used: " + e.getMessage());
    }
  }

  private static String missing(Backup backup, Map<String, Long> objects) {
    for (Backup.Content file : backup.files()) {
      Long size = objects.get(file.object());
      if (size == null) {
        return file.object() + " is missing";
      } else if (size != file.sizeBytes()) {
        return "%s has %d bytes, and had %d".formatted(file.object(), size, file.sizeBytes());
      }
    }
    return "";
  }

  /**
   * The newest one. Never an older one instead: that would lose what is between them unnoticed.
   *
   * @throws RequestException NOT_FOUND, DATA_CORRUPT when it cannot be restored, or REFUSED when
   *     there are several clusters' backups: a new and empty cluster's may well be the newest
   */
  public Backup newest() throws IOException {
    List<Listed> all = list();
    if (all.isEmpty()) {
      throw RequestException.notFound("there is no backup in " + place);
    }
    return last(all);
  }

  /**
   * The newest one that fits, whatever newer ones cannot be read.
   *
   * @param wanted in words, for the failure
   * @throws RequestException as {@link #newest}
   */
  public Backup newest(String wanted, Predicate<Backup> filter) throws IOException {
    List<Listed> all = list();
    List<Listed> fitting =
        all.stream().filter(each -> each.backup != null && filter.test(each.backup)).toList();
    if (fitting.isEmpty()) {
      throw RequestException.notFound(
          "no backup in %s fits %s; there are %s%s"
              .formatted(
                  place,
                  wanted,
                  all.stream().map(Listed::id).collect(Collectors.joining(", ")),
                  all.stream()
                      .filter(each -> each.backup == null)
                      .reduce((older, newer) -> newer)
                      .map(each -> ". " + each.problem)
                      .orElse("")));
    }
    return last(fitting);
  }

  private Backup last(List<Listed> fitting) {
    Map<String, String> newest = new TreeMap<>(); // by group
    fitting.forEach(each -> each.group().ifPresent(group -> newest.put(group, each.id)));
    if (newest.size() > 1) {
      throw RequestException.refused(
          "%s has backups of %d clusters: name the one that you mean, --id %s"
              .formatted(place, newest.size(), String.join(" or --id ", newest.values())));
    }
    return whole(fitting.getLast());
  }

  private static Backup whole(Listed listed) {
    if (listed.backup == null || !listed.isWhole()) {
      throw RequestException.corrupt(
          "backup %s cannot be restored: %s".formatted(listed.id, listed.problem));
    }
    return listed.backup;
  }

  // ---- what they hold ----

  /**
   * Reads every byte of the backup, opens it, and counts its records together.
   *
   * @throws RequestException DATA_CORRUPT, naming what is damaged or missing
   */
  public void verify(Backup backup) throws IOException {
    try (var scratch = new LocalScratch()) {
      if (place.file(Backup.OBJECTS).isEmpty()) {
        requireSpace(scratch.folder(), backup.sizeBytes());
      }
      assemble(backup.files(), scratch.folder(), false);
      requireSame(backup, prove(scratch.folder()));
    }
  }

  /** Before anything is copied there. */
  static void requireSpace(Path folder, long bytes) throws IOException {
    long usable = Files.getFileStore(folder).getUsableSpace();
    if (bytes > usable) {
      throw new IOException(
          "%s has room for %d bytes; the backup needs %d".formatted(folder, usable, bytes));
    }
  }

  /**
   * Puts the files into an empty folder, where each is compared with its checksum.
   *
   * @param own as files that belong to the caller; else they are only read
   */
  void assemble(List<Backup.Content> files, Path directory, boolean own) throws IOException {
    long total = files.stream().mapToLong(Backup.Content::sizeBytes).sum();
    long done = 0;
    for (Backup.Content file : files) {
      progress.at("reading", done, total);
      read(file, directory, own);
      done += file.sizeBytes();
    }
  }

  /** One of them. */
  void read(Backup.Content file, Path directory, boolean own) throws IOException {
    Path target = directory.resolve(file.name());
    try {
      Optional<Path> there = own ? Optional.empty() : place.file(file.object());
      if (there.isPresent()) {
        Files.createSymbolicLink(target, there.get());
      } else {
        place.get(file.object(), target);
      }
      int found = Checkpoint.crc32c(target);
      if (found != file.crc32c()) {
        throw damaged(
            file, "is damaged: it has CRC32C %08x, and had %08x".formatted(found, file.crc32c()));
      }
    } catch (NoSuchFileException e) {
      throw damaged(file, "is missing");
    } catch (IOException e) {
      if (!Files.isSymbolicLink(target)) { // it may be the disk that it is copied to
        throw e;
      }
      throw damaged(file, "cannot be read: " + e.getMessage());
    }
  }

  private RequestException damaged(Backup.Content file, String what) {
    return RequestException.corrupt(
        "%s in %s, which is %s of the state, %s"
            .formatted(file.object(), place, file.name(), what));
  }

  /** What the state in a folder is, by its records. */
  StateProof prove(Path directory) {
    try {
      return StateProof.of(directory, records -> progress.at("records counted", records, 0));
    } catch (CorruptStateException e) {
      throw RequestException.corrupt(String.valueOf(e.getMessage()));
    }
  }

  static void requireSame(Backup backup, StateProof found) {
    if (!found.digest().equals(backup.digest()) || found.applied().index() != backup.index()) {
      throw RequestException.corrupt(
          "backup %s has digest %s at index %d; its manifest says %s at %d"
              .formatted(
                  backup.id(),
                  found.digest(),
                  found.applied().index(),
                  backup.digest(),
                  backup.index()));
    }
  }

  // ---- what goes ----

  /**
   * Keeps the newest ones that can be restored, so many of each cluster, and what is newer than
   * they are: so a new cluster's backups never drive out those of one that is gone.
   *
   * @param unreadable whether those go, too, that cannot be read, with another key for example, and
   *     are older than all that are to stay. They may be another cluster's
   * @throws RequestException DATA_CORRUPT: the newest one that would stay of a cluster is damaged,
   *     and nothing was deleted
   */
  public Pruned prune(int keep, boolean unreadable) throws IOException {
    return prune(keep, unreadable, null);
  }

  /**
   * @param proved a moment ago, so it is not read again
   */
  Pruned prune(int keep, boolean unreadable, @Nullable Backup proved) throws IOException {
    try (Closeable _ = place.lock(BackupPlace.Work.PRUNE)) {
      List<Listed> all = list();
      Map<String, Integer> kept = new HashMap<>();
      Set<Listed> staying = new HashSet<>();
      for (Listed each : all.reversed()) {
        String group = each.group().orElse("");
        if (kept.getOrDefault(group, 0) < keep || group.isEmpty()) {
          staying.add(each);
          if (each.isWhole()) {
            kept.merge(group, 1, Integer::sum);
          }
        }
      }
      for (Listed each : all) {
        if (unreadable && each.backup == null && kept.containsValue(keep)) {
          staying.remove(each);
        } else if (staying.contains(each)) {
          break;
        }
      }
      List<Listed> going = all.stream().filter(each -> !staying.contains(each)).toList();
      Set<String> groups = new HashSet<>();
      going.forEach(each -> each.group().ifPresent(groups::add));
      for (Listed each : all.reversed()) {
        Backup newest = each.isWhole() ? each.backup : null;
        if (newest != null && groups.remove(newest.groupId()) && !newest.equals(proved)) {
          requireHeir(newest);
        }
      }
      return all.isEmpty() ? new Pruned(List.of(), 0, 0, List.of()) : delete(going);
    }
  }

  private void requireHeir(Backup newest) throws IOException {
    try {
      verify(newest);
    } catch (RequestException damaged) {
      throw RequestException.corrupt(
          "nothing was deleted, since the newest backup cannot be restored: %s. Make a new one first"
              .formatted(damaged.error().getMessage()));
    }
  }

  /**
   * A file goes only when every manifest that stays is known not to need it. Manifests go last:
   * they tell the next prune what an interrupted one has left.
   */
  private Pruned delete(List<Listed> going) throws IOException {
    Set<String> names = going.stream().map(each -> each.name).collect(Collectors.toSet());
    List<Listed> staying = list().stream().filter(each -> !names.contains(each.name)).toList();
    List<String> unreadable =
        staying.stream().filter(each -> each.backup == null).map(Listed::id).toList();
    LongSummaryStatistics files =
        unreadable.isEmpty() ? deleteFiles(going, staying) : new LongSummaryStatistics();
    for (String name : names) {
      place.delete(name);
    }
    List<String> ids = going.stream().map(Listed::id).toList();
    return new Pruned(ids, Math.toIntExact(files.getCount()), files.getSum(), unreadable);
  }

  /** Returns their sizes. */
  private LongSummaryStatistics deleteFiles(List<Listed> going, List<Listed> staying)
      throws IOException {
    Set<String> used = objects(staying);
    Set<String> known = objects(going);
    // Those of another key, too: every backup that is left can be read with this one.
    boolean isLastOfAnother = going.stream().anyMatch(each -> each.backup == null);
    BackupPlace all = place.withoutKey();
    var deleted = new LongSummaryStatistics();
    for (Map.Entry<String, Long> object : all.list(Backup.OBJECTS).entrySet()) {
      // Where a lock can run out, what nobody has named yet may be of a backup that is being made.
      boolean isOver =
          place.locksAllOut()
              || known.contains(object.getKey())
              || (isLastOfAnother && !isOfThisKey(object.getKey()));
      if (isOver && !used.contains(object.getKey())) {
        all.delete(object.getKey());
        deleted.accept(object.getValue());
      }
    }
    return deleted;
  }

  private boolean isOfThisKey(String object) {
    return object.matches(place.nameWithoutKey(Backup.OBJECTS + "[0-9a-f]{64}"));
  }

  /** As they lie there. */
  private Set<String> objects(List<Listed> of) {
    return of.stream()
        .flatMap(each -> Stream.ofNullable(each.backup))
        .flatMap(backup -> backup.files().stream())
        .map(file -> place.nameWithoutKey(file.object()))
        .collect(Collectors.toSet());
  }

  /**
   * Makes sure that nobody has deleted a file of a new backup while it was made.
   *
   * @throws RequestException DATA_CORRUPT
   */
  void requireWhole(Backup backup) throws IOException {
    String missing = missing(backup, place.list(Backup.OBJECTS));
    if (!missing.isEmpty()) {
      throw RequestException.corrupt(
          "backup %s cannot be restored: %s; was one deleted meanwhile?"
              .formatted(backup.id(), missing));
    }
  }

  static String manifestName(String id, byte[] json) {
    return MANIFESTS + id + "." + Sha256.of(json).substring(0, HASH_DIGITS) + ".json";
  }
}
