/**
 * Implements {@code quorate history}, which checks histories recorded by applications, drills and
 * chaos tests. The command does not connect to a cluster. The checkers are in {@link
 * io.quorate.checker}.
 */
@NullMarked
package io.quorate.cli.history;

import org.jspecify.annotations.NullMarked;
