/**
 * Workarounds for defects and limitations of Ratis 3.3.1. Those that need package-private access
 * are in Ratis' own packages, and {@link io.quorate.server.ratis.workaround.PrivateField} lists the
 * private fields that they use.
 *
 * <p>docs/development/design/ratis-workarounds.md lists each workaround with its symptom and its
 * test, and with its upstream issue in the few cases where one is known.
 */
@NullMarked
package io.quorate.server.ratis.workaround;

import org.jspecify.annotations.NullMarked;
