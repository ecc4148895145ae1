package io.quorate.server.mirror;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.quorate.server.api.StartupException;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The contents of {@code mirror.json}. The component names determine the stored field names.
 *
 * @param groupId the ID of the cluster whose data the mirror has, or an empty string
 * @param fallbacks the addresses of the last known path, nearest first, and then of the members
 * @param confirmedIndex the index of a recent read index
 * @param confirmedAtMs the wall-clock time at which that index was current, or 0 if there is none
 */
record MirrorRecord(
    int format, String groupId, List<String> fallbacks, long confirmedIndex, long confirmedAtMs) {
  static final int FORMAT = 1;

  private static final ObjectMapper JSON =
      JsonMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .enable(SerializationFeature.INDENT_OUTPUT)
          .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
          .build();

  /**
   * Reads the file, or returns the record of a new mirror if it does not exist.
   *
   * @throws StartupException if the file is malformed or was written by a newer version
   */
  static MirrorRecord read(Path file) throws IOException {
    if (Files.notExists(file)) {
      return new MirrorRecord(FORMAT, "", List.of(), 0, 0);
    }
    try {
      JsonNode tree = JSON.readTree(Files.readString(file));
      int format = tree.path("format").asInt();
      if (format > FORMAT) {
        throw newerFormat(file, format, FORMAT);
      }
      return JSON.readerFor(MirrorRecord.class).readValue(tree);
    } catch (JsonProcessingException e) {
      throw new StartupException(
          "%s is not readable (%s); %s"
              .formatted(file, e.getOriginalMessage(), MirrorState.RESET_ADVICE),
          e);
    }
  }

  static StartupException newerFormat(Path file, int found, int supported) {
    return new StartupException(
        "%s has format %d, but this version supports formats up to %d: it was written by a newer Quorate; start that version or newer"
            .formatted(file, found, supported));
  }

  void write(Path file) throws IOException {
    DurableFiles.replace(file, JSON.writeValueAsBytes(this));
  }

  MirrorRecord withGroupId(String id) {
    return new MirrorRecord(FORMAT, id, fallbacks, confirmedIndex, confirmedAtMs);
  }

  MirrorRecord withFallbacks(List<String> addresses) {
    return new MirrorRecord(FORMAT, groupId, addresses, confirmedIndex, confirmedAtMs);
  }

  MirrorRecord withConfirmation(long index, long atMs) {
    return new MirrorRecord(FORMAT, groupId, fallbacks, index, atMs);
  }
}
