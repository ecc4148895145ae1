package io.quorate.server.storage.datadir;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.quorate.server.api.StartupException;
import io.quorate.server.raft.Ballot;
import io.quorate.server.raft.GroupSpec;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The content of node.json.
 *
 * @param nodeId UUID text: the Raft peer id
 * @param created wall clock, ISO 8601
 * @param previous the identity whose log this directory lost; null = there was none
 * @param formed the group that was entered; null = not yet a member of anything
 * @param former of an earlier epoch, whose log and state are to go on in {@code formed}; null =
 *     none
 * @param promised the highest take-over that this node has promised itself to; null = none
 */
record NodeRecord(
    int format,
    String nodeId,
    String cluster,
    String name,
    String created,
    @Nullable String previous,
    @Nullable GroupSpec formed,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable GroupSpec former,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Ballot promised) {
  /** 2: groups have folders of their own. */
  static final int FORMAT = 2;

  static final String OR_REJOIN =
      ", or move the data directory aside to rejoin as a new node. Keep it until the node has"
          + " caught up: it may be the last copy";

  private static final ObjectMapper JSON =
      JsonMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .enable(SerializationFeature.INDENT_OUTPUT)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .build();

  /** A new, random identity that belongs to nothing yet. */
  static NodeRecord create(String cluster, String name, @Nullable String previous) {
    return new NodeRecord(
        FORMAT,
        UUID.randomUUID().toString(),
        cluster,
        name,
        Instant.now().toString(),
        previous,
        null,
        null,
        null);
  }

  NodeRecord withFormat(int newer) {
    return new NodeRecord(
        newer, nodeId, cluster, name, created, previous, formed, former, promised);
  }

  NodeRecord withFormed(GroupSpec group) {
    return new NodeRecord(
        format, nodeId, cluster, name, created, previous, group, former, promised);
  }

  NodeRecord withPromised(Ballot ballot) {
    return new NodeRecord(format, nodeId, cluster, name, created, previous, formed, former, ballot);
  }

  NodeRecord withFormer(GroupSpec group) {
    return new NodeRecord(
        format, nodeId, cluster, name, created, previous, formed, group, promised);
  }

  byte[] toJson() {
    try {
      return JSON.writeValueAsBytes(this);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("a node record is always representable", e);
    }
  }

  /**
   * Fails with StartupException on anything that is not a complete record of a format that this
   * version knows.
   */
  static NodeRecord parse(byte[] json, Object where) {
    try {
      JsonNode tree = JSON.readTree(new String(json, StandardCharsets.UTF_8));
      int format = tree.path("format").asInt(0);
      if (format > FORMAT) {
        throw new StartupException(
            where
                + " has format "
                + format
                + ", this version knows formats up to "
                + FORMAT
                + ": it was written by a newer Quorate; start that version or newer");
      }
      NodeRecord record = JSON.treeToValue(tree, NodeRecord.class);
      if (format < 1 || record.nodeId == null || record.cluster == null || record.name == null) {
        throw new StartupException(where + " is incomplete: " + tree + "; restore it" + OR_REJOIN);
      }
      return record;
    } catch (JsonProcessingException e) {
      throw new StartupException(
          where + " is not readable (" + e.getOriginalMessage() + "); restore it" + OR_REJOIN, e);
    }
  }
}
