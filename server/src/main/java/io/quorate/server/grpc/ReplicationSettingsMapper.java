package io.quorate.server.grpc;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.proto.v1.ReplicationSettings;

/**
 * Converts the replication settings of a gRPC request to the JSON that {@code
 * ReplicationSettingsStore} expects.
 */
final class ReplicationSettingsMapper {
  private ReplicationSettingsMapper() {}

  static String toJson(ReplicationSettings settings) {
    ObjectNode fields = JsonNodeFactory.instance.objectNode().put("role", settings.getRole());
    putIfNotEmpty(fields, "bind_address", settings.getBindAddress());
    putIfNotEmpty(fields, "master_address", settings.getPrimaryAddress());
    putIfNotZero(fields, "heartbeat_interval", settings.getHeartbeatIntervalS());
    putIfNotZero(fields, "log_size", settings.getLogSize());
    putIfNotZero(fields, "reconnect_interval", settings.getReconnectIntervalS());
    return fields.toString();
  }

  private static void putIfNotEmpty(ObjectNode fields, String name, String value) {
    if (!value.isEmpty()) {
      fields.put(name, value);
    }
  }

  private static void putIfNotZero(ObjectNode fields, String name, long value) {
    if (value != 0) {
      fields.put(name, value);
    }
  }
}
