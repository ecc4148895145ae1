/** Tests of the console, metrics, traces and messages for operators. */
@NullMarked
package io.quorate.e2e.monitoring;

import org.jspecify.annotations.NullMarked;
