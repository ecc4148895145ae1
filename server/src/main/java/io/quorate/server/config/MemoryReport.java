package io.quorate.server.config;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** Formats the split of a memory budget for {@code quorate config explain}. */
record MemoryReport(MemoryBudget budget, long logCacheBytes) {
  String text() {
    StringBuilder text =
        new StringBuilder(
            "Memory     The budget of %s is split as follows:"
                .formatted(UnitParser.print(budget.totalBytes())));
    shares().forEach((name, bytes) -> text.append(row(name, bytes)));
    text.append("\n           The heap size determines these limits:");
    limits().forEach((name, bytes) -> text.append(row(name, bytes)));
    return text.toString();
  }

  ObjectNode json() {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    json.put("budget_bytes", budget.totalBytes());
    ObjectNode shares = json.putObject("share_bytes");
    shares().forEach(shares::put);
    ObjectNode limits = json.putObject("limit_bytes");
    limits().forEach(limits::put);
    return json;
  }

  private Map<String, Long> shares() {
    Map<String, Long> shares = budget.shares();
    shares.put("page_cache", budget.totalBytes() - budget.assignedBytes());
    return shares;
  }

  private Map<String, Long> limits() {
    Map<String, Long> limits = new LinkedHashMap<>();
    limits.put("requests", budget.heapBytes() / 4);
    limits.put("log_cache", logCacheBytes);
    for (HeapShare share : HeapShare.values()) {
      limits.put(share.name().toLowerCase(Locale.ROOT), share.bytes(budget.heapBytes()));
    }
    return limits;
  }

  private static String row(String name, long bytes) {
    return String.format(
        Locale.ROOT, "\n             %-18s %6dMiB", name.replace('_', ' '), bytes >> 20);
  }
}
