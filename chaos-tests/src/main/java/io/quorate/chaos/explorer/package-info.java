/**
 * The fault explorer, which composes short sequences of overlapping faults and administrative
 * operations from a seed. A {@link io.quorate.chaos.explorer.Plan} is such a sequence, and {@link
 * io.quorate.chaos.explorer.FaultExplorer} runs it on an in-process cluster. See
 * docs/development/testing.md.
 */
@NullMarked
package io.quorate.chaos.explorer;

import org.jspecify.annotations.NullMarked;
