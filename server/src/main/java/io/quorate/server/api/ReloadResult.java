package io.quorate.server.api;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.Nullable;

/** Describes what a file-based replica serves after it has reloaded its repository. */
public record ReloadResult(
    @JsonPropertyDescription("whether the replica switched to newer data") boolean changed,
    @JsonPropertyDescription("the ID of the last backup before the served index") String backup,
    @JsonPropertyDescription("the index of the last log entry that the replica serves") long index,
    @JsonPropertyDescription("the time of that entry or backup, in ISO 8601 format") String time,
    @JsonPropertyDescription(
            "false if the repository has a newer copy that is incomplete or damaged")
        boolean latest,
    @JsonPropertyDescription(
            "why the newest copy was skipped, or which writes are no longer served")
        @Nullable String warning) {}
