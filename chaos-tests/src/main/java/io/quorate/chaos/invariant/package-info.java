/**
 * Checks Raft's invariants on any set of nodes, given their data directories, their status and
 * their log messages. This package does not depend on how a test runs its nodes.
 */
@NullMarked
package io.quorate.chaos.invariant;

import org.jspecify.annotations.NullMarked;
