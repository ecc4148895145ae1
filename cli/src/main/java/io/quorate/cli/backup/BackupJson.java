package io.quorate.cli.backup;

import io.quorate.json.Json;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.restore.RestorableRange;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlan;
import org.jspecify.annotations.Nullable;

/** Converts backups, restores and restorable ranges to their JSON output. */
final class BackupJson {
  private BackupJson() {}

  static Json.Fields of(BackupManifest backup) {
    return Json.fields()
        .add("id", backup.id())
        .add("created", backup.created())
        .add("cluster", backup.cluster())
        .add("group_id", backup.groupId())
        .add("node", backup.node())
        .add("term", backup.term())
        .add("index", backup.index())
        .add("digest", backup.digest())
        .add("keys", backup.keys())
        .add("documents", backup.documents())
        .add("bytes", backup.sizeBytes());
  }

  /**
   * Describes a restore like its base backup, but with the position and the contents of the target.
   * The contents are null if only the nodes have replayed the archive.
   */
  static Json.Fields of(RestorePlan plan, RestoreJob job) {
    return of(plan.backup())
        .add("term", plan.target().term())
        .add("index", plan.target().index())
        .add("digest", job.contents().map(RestoreJob.Contents::digest))
        .add("keys", job.contents().map(RestoreJob.Contents::keys))
        .add("documents", job.contents().map(RestoreJob.Contents::documents))
        .add("time", time(plan.time().toEpochMilli()))
        .add("complete_until", time(plan.chain().completeUntilMs()))
        .add("replayed_entries", plan.entries());
  }

  static Json.Fields of(RestorableRange range) {
    return Json.fields()
        .add("from_index", range.fromIndex())
        .add("to_index", range.toIndex())
        .add("from_time", time(range.fromMs()))
        .add("to_time", time(range.toMs()))
        .add("abandoned", range.kind() == RestorableRange.Kind.ABANDONED);
  }

  private static @Nullable String time(long timeMs) {
    return timeMs == 0 ? null : RestorableRange.formatTime(timeMs);
  }
}
