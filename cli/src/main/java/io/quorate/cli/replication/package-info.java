/**
 * The {@code quorate replication} commands. They report replica state and lag, derived from the
 * cluster status, and they promote, resync and configure nodes.
 */
@NullMarked
package io.quorate.cli.replication;

import org.jspecify.annotations.NullMarked;
