/**
 * Servers with one injected bug each, used to test the history checkers. A passing chaos run is
 * meaningful only if the checkers are able to fail it.
 *
 * <p>Each bug is a wrapper around the node's client API, so the production server contains none of
 * this code.
 */
@NullMarked
package io.quorate.chaos.planted;

import org.jspecify.annotations.NullMarked;
