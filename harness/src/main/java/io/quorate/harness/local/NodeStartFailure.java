package io.quorate.harness.local;

import io.quorate.harness.HarnessException;
import io.quorate.harness.os.LogFile;
import io.quorate.harness.text.CliCommandName;
import java.util.Map;
import java.util.TreeMap;

/** A node whose process exited unexpectedly during startup. */
record NodeStartFailure(LocalNode node) {
  private static final int LOG_TAIL_LINES = 15;

  /**
   * Returns an exception that quotes the end of the node's log and lists the settings changed with
   * {@code up --set}.
   */
  HarnessException failure(Map<String, String> settings) {
    return HarnessException.failed(
        node.name()
            + " exited during startup. Last lines of "
            + node.log()
            + ":\n    "
            + new LogFile(node.log()).tail(LOG_TAIL_LINES).replace("\n", "\n    ")
            + (settings.isEmpty()
                ? ""
                : "\nIf a setting caused this, remove it with `"
                    + CliCommandName.NAME
                    + " up --unset KEY`. Current settings: "
                    + String.join(", ", new TreeMap<>(settings).keySet())));
  }
}
