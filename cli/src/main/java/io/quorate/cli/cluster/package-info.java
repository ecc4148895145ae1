/**
 * Commands that inspect and manage the cluster: status, leadership, election history, membership
 * and mirrors.
 */
@NullMarked
package io.quorate.cli.cluster;

import org.jspecify.annotations.NullMarked;
