package io.quorate.server.peer;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.quorate.command.TermIndex;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Describes a snapshot and lists its files.
 *
 * @param id the ID that the sender chose; its characters are restricted because it is used as a
 *     directory name
 * @param format the version of the state's on-disk format
 * @param position the last log entry that the snapshot includes
 * @param files all files of the snapshot, with unique names
 */
@JsonIgnoreProperties(ignoreUnknown = true)
public record Manifest(String id, int format, TermIndex position, List<ManifestFile> files) {
  private static final Pattern ID = Pattern.compile("[A-Za-z0-9-]{1,64}");

  public Manifest {
    if (!ID.matcher(id).matches()) {
      throw new IllegalArgumentException("invalid snapshot ID: \"" + id + "\"");
    }
    if (files.isEmpty()) {
      throw new IllegalArgumentException("snapshot " + id + " has no files");
    }
    files = List.copyOf(files);
    Set<String> names = new HashSet<>();
    for (ManifestFile file : files) {
      if (!names.add(file.name())) {
        throw new IllegalArgumentException(
            "snapshot " + id + " has a duplicate file: " + file.name());
      }
    }
  }

  /** Returns a copy of this manifest with a different list of files. */
  public Manifest withFiles(List<ManifestFile> newFiles) {
    return new Manifest(id, format, position, newFiles);
  }

  public long totalBytes() {
    return files.stream().mapToLong(ManifestFile::sizeBytes).sum();
  }

  public Optional<ManifestFile> file(String name) {
    return files.stream().filter(file -> file.name().equals(name)).findFirst();
  }
}
