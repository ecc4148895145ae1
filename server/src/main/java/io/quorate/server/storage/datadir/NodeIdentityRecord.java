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
 * The contents of {@code node.json}. The component names determine the stored JSON field names.
 *
 * @param nodeId the node's UUID, which is also its Raft peer ID
 * @param created the wall-clock creation time, in ISO 8601 format
 * @param previousId the ID of the earlier identity whose log this directory lost, or null
 * @param group the group that the node has entered, or null if it has not entered one
 * @param previousGroup the group of an earlier epoch whose log and state are carried over into
 *     {@code group}, or null
 * @param promised the highest promotion ballot that this node has promised, or null
 */
record NodeIdentityRecord(
    String nodeId,
    String cluster,
    String name,
    String created,
    @Nullable String previousId,
    @Nullable GroupSpec group,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable GroupSpec previousGroup,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Ballot promised) {
  static final String REJOIN_ADVICE =
      ", or move the data directory aside to rejoin as a new node. Keep it until the node has"
          + " caught up: it may be the last copy";

  private static final ObjectMapper JSON =
      JsonMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .enable(SerializationFeature.INDENT_OUTPUT)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .build();

  /** Creates the record of a new node, which has a random ID and has not joined a cluster yet. */
  static NodeIdentityRecord create(String cluster, String name, @Nullable String previousId) {
    return new NodeIdentityRecord(
        UUID.randomUUID().toString(),
        cluster,
        name,
        Instant.now().toString(),
        previousId,
        null,
        null,
        null);
  }

  NodeIdentityRecord withGroup(GroupSpec entered) {
    return new NodeIdentityRecord(
        nodeId, cluster, name, created, previousId, entered, previousGroup, promised);
  }

  NodeIdentityRecord withPromised(Ballot ballot) {
    return new NodeIdentityRecord(
        nodeId, cluster, name, created, previousId, group, previousGroup, ballot);
  }

  NodeIdentityRecord withPreviousGroup(GroupSpec earlier) {
    return new NodeIdentityRecord(
        nodeId, cluster, name, created, previousId, group, earlier, promised);
  }

  byte[] toJson() {
    try {
      return JSON.writeValueAsBytes(this);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("cannot serialize the node record", e);
    }
  }

  /**
   * Parses {@code node.json}. Throws {@link StartupException} if the record is malformed or
   * incomplete.
   */
  static NodeIdentityRecord parse(byte[] json, Object location) {
    try {
      JsonNode tree = JSON.readTree(new String(json, StandardCharsets.UTF_8));
      NodeIdentityRecord record = JSON.treeToValue(tree, NodeIdentityRecord.class);
      if (record == null
          || record.nodeId == null
          || record.cluster == null
          || record.name == null) {
        throw new StartupException(
            location + " is incomplete: " + tree + "; restore it" + REJOIN_ADVICE);
      }
      return record;
    } catch (JsonProcessingException e) {
      throw new StartupException(
          location
              + " is not readable ("
              + e.getOriginalMessage()
              + "); restore it"
              + REJOIN_ADVICE,
          e);
    }
  }
}
