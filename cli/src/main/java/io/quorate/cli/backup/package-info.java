/**
 * The {@code quorate backup} commands, which create, list, verify, restore and prune backups. A
 * backup contains a node's complete state and is verified when it is created.
 */
@NullMarked
package io.quorate.cli.backup;

import org.jspecify.annotations.NullMarked;
