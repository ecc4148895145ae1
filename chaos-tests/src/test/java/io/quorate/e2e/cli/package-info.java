/** Tests of commands that need real nodes. */
@NullMarked
package io.quorate.e2e.cli;

import org.jspecify.annotations.NullMarked;
