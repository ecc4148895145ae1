package io.quorate.digest;

import io.quorate.store.Hash128;

/**
 * The root hash of a node's data after it applied the log entry at {@code index}. Nodes compare
 * these hashes to detect divergence.
 */
public record DigestMark(long index, Hash128 root) {}
