package io.quorate.cli.debug;

import static java.util.stream.Collectors.joining;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.Multimap;
import io.quorate.json.Json;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code quorate config show}. */
@Command(
    name = "show",
    description = {
      "Shows the settings with which the nodes are running, and names the nodes if a value"
          + " differs.",
      "Hides values that may contain credentials, and requires the admin permission on the cluster."
          + " The JSON output also has the source of each value.",
      "Uses the nodes' HTTP ports. If a node fails, continues with the others and exits with 1."
    },
    footer = {"", "Examples:", "  quorate config show", "  quorate config show limits"})
public final class ConfigShowCommand extends EachNodeCommand {
  @Parameters(
      arity = "0..1",
      paramLabel = "KEY",
      description = "A setting, or a section such as raft (default: all settings).")
  private @Nullable String selected;

  @Override
  String request(DebugHttpClient http, String address) throws IOException, InterruptedException {
    return http.get(address, "/v1/debug/config");
  }

  @Override
  void print(Map<String, String> responses) throws IOException {
    var nodes = new ArrayList<Json.Fields>();
    var nodesByKeyAndValue = new LinkedHashMap<String, Multimap<String, String>>();
    for (var response : responses.entrySet()) {
      List<?> all = BundleCollector.field(response.getValue(), "settings", List.class);
      var shown = new ArrayList<Object>();
      for (Object element : all) {
        if (element instanceof Map<?, ?> setting
            && setting.get("key") instanceof String key
            && setting.get("value") instanceof String value
            && (selected == null || (key + ".").startsWith(selected + "."))) {
          shown.add(setting);
          nodesByKeyAndValue
              .computeIfAbsent(key, _ -> LinkedHashMultimap.create())
              .put(value.isEmpty() ? "(empty)" : value, response.getKey());
        }
      }
      nodes.add(Json.fields().add("node", response.getKey()).add("settings", shown));
    }
    if (nodesByKeyAndValue.isEmpty()) throw usage("there is no setting or section " + selected);
    if (output().json()) output().document(Json.fields().add("nodes", nodes));
    else nodesByKeyAndValue.forEach(this::printSetting);
  }

  private void printSetting(String key, Multimap<String, String> nodesByValue) {
    var equal = nodesByValue.keySet().size() == 1;
    var values =
        nodesByValue.asMap().entrySet().stream()
            .map(it -> it.getKey() + (equal ? "" : " on " + String.join(", ", it.getValue())))
            .collect(joining("; "));
    output().line("%-34s  %s".formatted(key, values));
  }
}
