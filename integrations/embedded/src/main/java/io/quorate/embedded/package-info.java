/**
 * Runs a Quorate node inside an application. Start with {@link
 * io.quorate.embedded.Quorate#embedded}.
 *
 * <p>An embedded node is the same node that {@code quorate server} runs, and likewise requires Java
 * 25. It listens on loopback by default.
 */
@NullMarked
package io.quorate.embedded;

import org.jspecify.annotations.NullMarked;
