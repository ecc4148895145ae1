package io.quorate.server.transport.grpc;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.proto.v1.ReplicationSettings;

/** Replication settings with the field names that the configurator knows. */
final class ReplicationFields {
  private ReplicationFields() {}

  static String json(ReplicationSettings settings) {
    ObjectNode fields = JsonNodeFactory.instance.objectNode().put("role", settings.getRole());
    text(fields, "bind_address", settings.getBindAddress());
    text(fields, "master_address", settings.getPrimaryAddress());
    number(fields, "heartbeat_interval", settings.getHeartbeatIntervalS());
    number(fields, "log_size", settings.getLogSize());
    number(fields, "reconnect_interval", settings.getReconnectIntervalS());
    return fields.toString();
  }

  private static void text(ObjectNode fields, String name, String value) {
    if (!value.isEmpty()) {
      fields.put(name, value);
    }
  }

  private static void number(ObjectNode fields, String name, long value) {
    if (value != 0) {
      fields.put(name, value);
    }
  }
}
