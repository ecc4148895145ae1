/**
 * The {@code quorate drill} commands, which run the fault-injection tests in {@link
 * io.quorate.harness.drill} and the history checkers in {@link io.quorate.checker}.
 */
@NullMarked
package io.quorate.cli.drill;

import org.jspecify.annotations.NullMarked;
