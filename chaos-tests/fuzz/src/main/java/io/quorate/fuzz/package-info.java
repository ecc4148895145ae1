/**
 * Jazzer targets for the code that handles untrusted input. The build only compiles them; {@code
 * chaos-tests/fuzz/run} runs them. Jazzer calls each target's {@code fuzzerInitialize} once, and
 * then {@code fuzzerTestOneInput} on the same thread for every input.
 */
@NullMarked
package io.quorate.fuzz;

import org.jspecify.annotations.NullMarked;
