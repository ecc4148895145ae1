package io.quorate.server.cluster.status;

import static java.util.stream.Collectors.joining;

import com.google.common.collect.Multimap;
import com.google.common.collect.TreeMultimap;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.SettingsStatus;
import io.quorate.server.config.SharedSettings;
import io.quorate.status.MirrorReports;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Warns about settings that are not in effect or that differ between members. The cluster stays
 * healthy, because every rolling change of a setting passes through these states.
 */
final class SettingWarnings {
  private SettingWarnings() {}

  /** Returns the warnings. Nodes that have the same warning share one line. */
  static List<String> warnings(Collection<NodeStatus> members, List<MirrorStatus> mirrors) {
    Multimap<String, String> nodesByWarning = TreeMultimap.create();
    Map<String, Multimap<String, String>> nodesByKeyAndValue = new TreeMap<>();
    for (NodeStatus member : members) {
      member.getSettingWarningsList().forEach(it -> nodesByWarning.put(it, member.getId()));
      restartWarning(member.getSettings()).ifPresent(it -> nodesByWarning.put(it, member.getId()));
      for (String setting : member.getSettings().getSharedList()) {
        String[] keyAndValue = setting.split("=", 2);
        nodesByKeyAndValue
            .computeIfAbsent(keyAndValue[0], _ -> TreeMultimap.create())
            .put(keyAndValue[1], member.getId());
      }
    }
    for (MirrorStatus mirror : mirrors) {
      restartWarning(mirror.getSettings())
          .filter(_ -> MirrorReports.isReachable(mirror))
          .ifPresent(it -> nodesByWarning.put(it, mirror.getName()));
    }
    List<String> warnings = new ArrayList<>();
    nodesByWarning
        .asMap()
        .forEach((text, nodes) -> warnings.add(String.join(", ", nodes) + ": " + text));
    nodesByKeyAndValue.forEach((key, nodesByValue) -> {
      if (nodesByValue.keySet().size() > 1) {
        warnings.add(difference(key, nodesByValue));
      }
    });
    return warnings;
  }

  private static Optional<String> restartWarning(SettingsStatus settings) {
    return settings.getInvalid()
        ? Optional.of(
            "the configuration has become invalid, so a restart would fail; see the node's log")
        : Optional.of(String.join(", ", settings.getPendingRestartList()))
            .filter(keys -> !keys.isEmpty())
            .map(keys -> "a restart is pending to apply " + keys);
  }

  private static String difference(String key, Multimap<String, String> nodesByValue) {
    return key
        + " should be equal on all members, but is "
        + nodesByValue.asMap().entrySet().stream()
            .sorted(Comparator.comparing(entry -> entry.getValue().iterator().next()))
            .map(entry -> entry.getKey() + " on " + String.join(", ", entry.getValue()))
            .collect(joining("; "))
        + (SharedSettings.isLeaderOnly(key) ? " (only the leader's value is in effect)" : "");
  }
}
