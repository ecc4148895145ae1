/** The commands for distributed locks and for the elections of applications. */
@NullMarked
package io.quorate.cli.lock;

import org.jspecify.annotations.NullMarked;
