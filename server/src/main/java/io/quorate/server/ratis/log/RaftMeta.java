package io.quorate.server.ratis.log;

import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.Set;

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

  /**
   * Reads {@code raft-meta}.
   *
   * @throws LogDamagedException if the file is missing or malformed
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
}
