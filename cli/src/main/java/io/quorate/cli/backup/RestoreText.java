package io.quorate.cli.backup;

import io.quorate.cli.output.PluralFormatter;
import io.quorate.server.backup.restore.RestorableRange;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlan;

/** Describes the point that a restore reaches, for messages. */
public final class RestoreText {
  private RestoreText() {}

  /** Returns the index and the time of a plan's target, and how the plan reaches it. */
  public static String target(RestorePlan plan) {
    return "index %d (%s), which is backup %s%s"
        .formatted(
            plan.target().index(),
            RestorableRange.formatTime(plan.time().toEpochMilli()),
            plan.backup().id(),
            plan.entries() == 0
                ? ""
                : " plus %,d archived %s"
                    .formatted(plan.entries(), plan.entries() == 1 ? "entry" : "entries"));
  }

  /** Returns the number of keys and documents, which the job must already know. */
  public static String contents(RestoreJob job) {
    var contents = job.contents().orElseThrow();
    return PluralFormatter.of(contents.keys(), "key")
        + " and "
        + PluralFormatter.of(contents.documents(), "document");
  }
}
