package io.quorate.cli.debug;

import io.quorate.json.Json;
import io.quorate.server.config.LogLevel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code quorate config log-level}. */
@Command(
    name = "log-level",
    description = {
      "Shows or changes the log level of the running nodes.",
      "A change requires the admin permission on the cluster. It lasts until the node restarts or"
          + " receives SIGHUP, or until log.level changes in its file.",
      "Uses the nodes' HTTP ports. If a node fails, continues with the others and exits with 1."
          + " A node that did not respond in time may still apply the change."
    },
    footer = {
      "",
      "Examples:",
      "  quorate config log-level",
      "  quorate config log-level debug --node n1"
    })
public final class LogLevelCommand extends EachNodeCommand {
  private static final String PATH = "/v1/nodes/_local/log-level";

  @Parameters(arity = "0..1", paramLabel = "LEVEL", description = "debug, info, warn or error.")
  private @Nullable LogLevel level;

  @Override
  String request(DebugHttpClient http, String address) throws IOException, InterruptedException {
    if (level == null) return http.get(address, PATH);
    try {
      return http.put(address, PATH, Map.of("level", level.toString()));
    } catch (IOException e) {
      if (!(e.getCause() instanceof TimeoutException)) throw e;
      throw new IOException(e.getMessage() + "; it may still apply the change", e);
    }
  }

  @Override
  void print(Map<String, String> responses) throws IOException {
    var nodes = new ArrayList<Json.Fields>();
    for (var response : responses.entrySet()) {
      var current = BundleCollector.field(response.getValue(), "level", String.class);
      nodes.add(Json.fields().add("node", response.getKey()).add("level", current));
      if (!output().json()) output().line(response.getKey() + "  " + current);
    }
    if (output().json()) output().document(Json.fields().add("nodes", nodes));
  }
}
