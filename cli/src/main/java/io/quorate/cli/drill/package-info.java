/**
 * The {@code quorate drill} commands, which run the fault-injection tests in {@link
 * io.quorate.harness.drill}.
 */
@NullMarked
package io.quorate.cli.drill;

import org.jspecify.annotations.NullMarked;
