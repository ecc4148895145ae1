package io.quorate.server.ratis.log;

import com.google.protobuf.UnknownFieldSet;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.Set;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The persistent Raft state that Ratis stores in {@code raft-meta}, a properties file with exactly
 * two keys.
 *
 * @param term the highest term that this node has seen
 * @param votedFor the peer id that this node voted for in that term, or an empty string if it has
 *     not voted
 */
public record RaftMeta(long term, String votedFor) {
  private static final String FILE = "raft-meta";
  private static final String CONFIGURATION_FILE = "raft-meta.conf";

  /** The number of the field in Ratis' {@code LogEntryProto} that contains a configuration. */
  private static final int CONFIGURATION_FIELD = 4;

  /**
   * Reads {@code raft-meta}, and verifies that {@code raft-meta.conf} is readable if it exists.
   *
   * @throws LogDamagedException if {@code raft-meta} is missing or either file is malformed
   */
  static RaftMeta read(Path current) throws IOException {
    Path file = current.resolve(FILE);
    if (Files.notExists(file)) {
      throw new LogDamagedException(file, 0, "the file is missing");
    }
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(Files.readString(file, StandardCharsets.UTF_8)));
      if (!properties.stringPropertyNames().equals(Set.of("term", "votedFor"))) {
        throw new LogDamagedException(file, 0, "expected term and votedFor, found " + properties);
      }
      RaftMeta meta =
          new RaftMeta(
              Long.parseLong(properties.getProperty("term")), properties.getProperty("votedFor"));
      if (meta.term < 0) {
        throw new LogDamagedException(file, 0, "invalid term " + meta.term);
      }
      checkConfiguration(current.resolve(CONFIGURATION_FILE));
      return meta;
    } catch (IllegalArgumentException | java.nio.charset.CharacterCodingException e) {
      throw new LogDamagedException(file, 0, "cannot be parsed: " + e.getMessage());
    }
  }

  /**
   * Durably sets the Raft term. The node may already have voted in that term, so the file is
   * written in a way that prevents the node from voting in that term again.
   */
  static void setTerm(Path current, long term) throws IOException {
    String content = "term=" + term + "\nvotedFor=unknown\n";
    DurableFiles.replace(current.resolve(FILE), content.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Durably replaces the configuration that Ratis reads when the member starts, unless the stored
   * one is newer. That happens if the member applies entries from its own log after a leader has
   * sent its configuration for a full sync. Calls for one directory must not overlap.
   */
  public static void storeConfiguration(Path current, LogEntryProto entry) throws IOException {
    var stored = OfflineLogEditor.committedConfiguration(current).map(TermIndex::valueOf);
    if (stored.isEmpty() || stored.get().compareTo(TermIndex.valueOf(entry)) <= 0) {
      DurableFiles.replace(current.resolve(CONFIGURATION_FILE), entry.toByteArray());
    }
  }

  private static void checkConfiguration(Path file) throws IOException {
    if (Files.notExists(file)) {
      return;
    }
    try {
      if (!UnknownFieldSet.parseFrom(Files.readAllBytes(file)).hasField(CONFIGURATION_FIELD)) {
        throw new LogDamagedException(file, 0, "the file contains no Raft configuration");
      }
    } catch (com.google.protobuf.InvalidProtocolBufferException e) {
      throw new LogDamagedException(file, 0, "cannot be parsed: " + e.getMessage());
    }
  }
}
