package io.quorate.digest;

import io.quorate.store.Hash128;

/** The digest root as recorded after applying the log entry at {@code index}. */
public record DigestMark(long index, Hash128 root) {}
