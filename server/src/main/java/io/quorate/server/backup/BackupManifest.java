package io.quorate.server.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.quorate.command.Entry;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.repository.Repository;
import io.quorate.server.peer.ManifestFile;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Lists the files of a backup, and the verified properties of the state that they contain.
 *
 * @param id the backup's ID, which sorts by creation time
 * @param created the time at which the copy was complete, in ISO 8601 format
 * @param cluster the configured name of the cluster
 * @param groupId the identity of the cluster; a new cluster restored from the backup gets a
 *     different one
 * @param node the node that was backed up
 * @param user the operating-system user who created the backup; null for scheduled backups
 * @param index the index of the last log entry that the backup includes
 * @param timeMs the cluster time of that entry
 * @param digest the state digest at that index, which every node had there and which was recomputed
 *     from the backup's records
 * @param accessControl whether the cluster had access control enabled
 * @param stateFormat the format of the state, which is the highest version among its log entries
 */
@JsonIgnoreProperties(ignoreUnknown = true)
public record BackupManifest(
    int format,
    String id,
    String created,
    String cluster,
    String groupId,
    String node,
    @Nullable String user,
    long term,
    long index,
    long timeMs,
    String digest,
    long keys,
    long documents,
    boolean accessControl,
    int stateFormat,
    List<Content> files) {
  static final int FORMAT = 1;

  private static final Pattern ID = Pattern.compile("[0-9-]{1,64}");
  private static final Pattern SHA_256 = Pattern.compile("[0-9a-f]{64}");

  private static final ObjectMapper JSON =
      JsonMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .enable(SerializationFeature.INDENT_OUTPUT)
          .build();

  /**
   * One file of a backup.
   *
   * @param name the name of the file in the state directory
   * @param sha256 the hash of the file's content, which is also its object name in the repository
   */
  public record Content(String name, long sizeBytes, int crc32c, String sha256) {
    public Content {
      if (!SHA_256.matcher(sha256).matches()) {
        throw new IllegalArgumentException(name + " has an invalid SHA-256: \"" + sha256 + "\"");
      }
      // The ManifestFile constructor is called only because it rejects invalid file names.
      var _ = new ManifestFile(name, sizeBytes, crc32c);
    }

    ManifestFile file() {
      return new ManifestFile(name, sizeBytes, crc32c);
    }

    public String object() {
      return Repository.OBJECTS + sha256;
    }
  }

  public BackupManifest {
    if (!ID.matcher(id).matches()) {
      throw new IllegalArgumentException("invalid backup ID: \"" + id + "\"");
    }
    files = List.copyOf(files);
  }

  @JsonIgnore
  public Instant time() {
    return Instant.parse(created);
  }

  @JsonIgnore
  public long sizeBytes() {
    return files.stream().mapToLong(Content::sizeBytes).sum();
  }

  /** Refuses a backup whose data this version cannot read. */
  public void requireSupportedVersion() {
    if (stateFormat > Entry.VERSION) {
      throw RequestException.refused(
          "backup %s was created by a newer version of Quorate; use that version to restore it"
              .formatted(id));
    }
  }

  byte[] toJson() {
    return toJson(this);
  }

  /** Serializes a backup manifest, or other backup metadata such as a catalog entry, to JSON. */
  static byte[] toJson(Record value) {
    try {
      return JSON.writeValueAsBytes(value);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("cannot serialize " + value, e);
    }
  }

  /** Parses a backup manifest from JSON. The caller must already have verified its checksum. */
  static BackupManifest parse(byte[] json) throws IOException {
    return parse(json, FORMAT, BackupManifest.class);
  }

  /**
   * Parses backup metadata from JSON. Fails if its format version is newer than {@code maxFormat}.
   */
  static <T extends Record> T parse(byte[] json, int maxFormat, Class<T> type) throws IOException {
    JsonNode tree = JSON.readTree(json);
    int format = tree.path("format").asInt();
    if (format > maxFormat) {
      throw new IllegalArgumentException(
          "the file has format %d, but this version supports only formats up to %d; use a newer version of Quorate"
              .formatted(format, maxFormat));
    }
    return JSON.treeToValue(tree, type);
  }
}
