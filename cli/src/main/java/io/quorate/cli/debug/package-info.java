/** Implements {@code quorate debug}, which collects information for diagnosing a problem. */
@NullMarked
package io.quorate.cli.debug;

import org.jspecify.annotations.NullMarked;
