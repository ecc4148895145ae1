/**
 * Commands that inspect and manage the cluster: status, leadership, election history and
 * membership.
 */
@NullMarked
package io.quorate.cli.cluster;

import org.jspecify.annotations.NullMarked;
