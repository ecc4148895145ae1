package io.quorate.client;

import java.util.List;

/** Reports whether a node can be stopped safely. Immutable. */
public interface OkToStopResult {
  /** Returns whether the node can be stopped now. */
  boolean ok();

  /** Returns a human-readable explanation of the verdict. */
  String reason();

  /** Returns the descriptions of what would be lost or become unavailable. */
  List<String> consequences();

  /** Returns the number of additional voters that may fail once the node is stopped. */
  int failureToleranceAfter();
}
