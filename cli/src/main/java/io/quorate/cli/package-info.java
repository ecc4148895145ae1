/**
 * The {@code quorate} command-line interface, built on picocli. Commands are grouped by resource,
 * as in {@code kv put} or {@code node add}, and each is implemented by its own class.
 */
@NullMarked
package io.quorate.cli;

import org.jspecify.annotations.NullMarked;
