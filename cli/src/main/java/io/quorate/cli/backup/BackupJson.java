package io.quorate.cli.backup;

import io.quorate.json.Json;
import io.quorate.server.backup.BackupManifest;

/** Converts a backup manifest to its JSON output. */
final class BackupJson {
  private BackupJson() {}

  static Json.Fields of(BackupManifest backup) {
    return Json.fields()
        .add("id", backup.id())
        .add("created", backup.created())
        .add("cluster", backup.cluster())
        .add("node", backup.node())
        .add("term", backup.term())
        .add("index", backup.index())
        .add("digest", backup.digest())
        .add("keys", backup.keys())
        .add("documents", backup.documents())
        .add("bytes", backup.sizeBytes());
  }
}
