/**
 * Contains the soak test, {@code bench/soak}.
 *
 * <p>{@link io.quorate.bench.soak.SoakRun} runs each workload on its own thread, at a fixed rate
 * and on a constant amount of live data. Anything that grows under such a load is a leak, or
 * garbage that is not compacted.
 */
@NullMarked
package io.quorate.bench.soak;

import org.jspecify.annotations.NullMarked;
