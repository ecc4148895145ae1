/**
 * Implements {@code quorate debug} and the other diagnostic commands that call each node over HTTP.
 */
@NullMarked
package io.quorate.cli.debug;

import org.jspecify.annotations.NullMarked;
