/** The {@code quorate drill} commands, which run the drills of {@link io.quorate.harness.drill}. */
@NullMarked
package io.quorate.cli.drill;

import org.jspecify.annotations.NullMarked;
