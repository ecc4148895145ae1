package io.quorate.server.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.quorate.server.replication.snapshot.ManifestFile;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What a backup consists of, and what it is proved to hold.
 *
 * @param id sorts by time
 * @param created ISO 8601, when the copy was complete
 * @param cluster its configured name
 * @param groupId the cluster's identity, which a restored one does not have
 * @param node that it was copied from
 * @param user the operating-system user who created it; null for scheduled and older backups
 * @param index of the last log entry that it contains
 * @param timeMs cluster time of that entry
 * @param digest of the state at the index, as each node had it there, and as its records add up to
 * @param stateFormat version of the files' content
 * @param entryVersion the newest one of the log entries that the state is made of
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
    int stateFormat,
    int entryVersion,
    List<Content> files) {
  static final int FORMAT = 1;

  /** How the names of files begin in a place. */
  static final String OBJECTS = "objects/";

  private static final Pattern ID = Pattern.compile("[0-9-]{1,64}");
  private static final Pattern SHA_256 = Pattern.compile("[0-9a-f]{64}");

  private static final ObjectMapper JSON =
      JsonMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .enable(SerializationFeature.INDENT_OUTPUT)
          .build();

  /**
   * One of its files.
   *
   * @param name in a folder of the state
   * @param sha256 of the content, which is also the object's name
   */
  public record Content(String name, long sizeBytes, int crc32c, String sha256) {
    public Content {
      if (!SHA_256.matcher(sha256).matches()) {
        throw new IllegalArgumentException(name + " has no SHA-256: \"" + sha256 + "\"");
      }
      var _ = new ManifestFile(name, sizeBytes, crc32c); // which takes plain names only
    }

    ManifestFile file() {
      return new ManifestFile(name, sizeBytes, crc32c);
    }

    String object() {
      return OBJECTS + sha256;
    }
  }

  public BackupManifest {
    if (!ID.matcher(id).matches()) {
      throw new IllegalArgumentException("not the id of a backup: \"" + id + "\"");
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

  byte[] toJson() {
    return toJson(this);
  }

  /** Serializes a manifest or another repository record. */
  static byte[] toJson(Record value) {
    try {
      return JSON.writeValueAsBytes(value);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("cannot serialize " + value, e);
    }
  }

  /** Parses a manifest whose checksum has been verified. */
  static BackupManifest parse(byte[] json) throws IOException {
    return parse(json, FORMAT, BackupManifest.class);
  }

  /** Parses a repository record, rejecting formats above {@code maxFormat}. */
  static <T extends Record> T parse(byte[] json, int maxFormat, Class<T> type) throws IOException {
    JsonNode tree = JSON.readTree(json);
    int format = tree.path("format").asInt();
    if (format > maxFormat) {
      throw new IllegalArgumentException(
          "it has format %d, and this program knows formats up to %d: use the newer program"
              .formatted(format, maxFormat));
    }
    return JSON.treeToValue(tree, type);
  }
}
