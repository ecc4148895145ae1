/**
 * Checks recorded histories against consistency guarantees. Each {@link io.quorate.checker.Checker}
 * covers one guarantee, ignores unrelated operations, and explains each violation in a sentence.
 * Checkers are stateless and start no threads.
 *
 * <p>{@link io.quorate.checker.LinearizabilityChecker} is exact. For each key, {@code
 * VersionConsistencyCheck} checks the versions in the responses, {@code RegisterHistory} encodes
 * the states as integers (using versions where available), and {@code LinearizationSearch} finds a
 * linearization, proves that none exists, or reports "unknown" when it exceeds its budget.
 *
 * <p>The other checkers look for definite violations of their own guarantee and describe them in
 * its terms. They report no false positives, but on histories without versions they may miss
 * anomalies that only the search finds.
 */
@NullMarked
package io.quorate.checker;

import org.jspecify.annotations.NullMarked;
