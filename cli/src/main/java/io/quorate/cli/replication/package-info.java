/**
 * The {@code quorate replication} commands. They report replica state and lag, derived from the
 * cluster status, and they change the replication mode and settings.
 */
@NullMarked
package io.quorate.cli.replication;

import org.jspecify.annotations.NullMarked;
