package io.quorate.harness.local;

import io.quorate.harness.HarnessException;
import io.quorate.harness.os.LogFile;
import io.quorate.harness.text.ToolName;
import java.util.Map;
import java.util.TreeMap;

/** A node whose process ended by itself soon after its start. */
record DeadNode(LocalNode node) {
  private static final int LINES = 15;

  /** {@code settings}: those that {@code up --set} has changed for all nodes. */
  HarnessException failure(Map<String, String> settings) {
    return HarnessException.failed(
        node.name()
            + " ended right after its start. The end of "
            + node.log()
            + ":\n    "
            + new LogFile(node.log()).tail(LINES).replace("\n", "\n    ")
            + (settings.isEmpty()
                ? ""
                : "\nIf a setting is the cause, `"
                    + ToolName.NAME
                    + " up --unset KEY` takes it back; set are: "
                    + String.join(", ", new TreeMap<>(settings).keySet())));
  }
}
