/**
 * The {@code quorate recover} commands, which make a cluster writable again after it has
 * permanently lost a majority of its voters.
 */
@NullMarked
package io.quorate.cli.recover;

import org.jspecify.annotations.NullMarked;
