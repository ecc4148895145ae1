package io.quorate.engine;

import io.quorate.command.TermIndex;

/**
 * The digest of the entire state at a log position. Nodes at the same position must have the same
 * root hash.
 *
 * @param root the root hash as 32 hex digits
 */
public record DigestRoot(TermIndex applied, String root) {}
