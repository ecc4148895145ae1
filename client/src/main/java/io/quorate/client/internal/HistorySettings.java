package io.quorate.client.internal;

import java.nio.file.Path;

/** The content of a {@link io.quorate.client.HistoryRecording}. */
public record HistorySettings(Path file, double sampleRatio, boolean hashValues, int capacity) {}
