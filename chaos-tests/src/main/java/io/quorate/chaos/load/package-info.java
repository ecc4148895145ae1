/**
 * Simple write loads that record whether each write was acknowledged, was rejected or has an
 * unknown outcome, so that a test can audit the data afterward.
 */
@NullMarked
package io.quorate.chaos.load;

import org.jspecify.annotations.NullMarked;
