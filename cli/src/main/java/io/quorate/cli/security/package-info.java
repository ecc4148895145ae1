/**
 * The commands that manage certificates ({@code certs}) and access control ({@code auth}). The
 * certificate commands work on local files and never contact a cluster.
 */
@NullMarked
package io.quorate.cli.security;

import org.jspecify.annotations.NullMarked;
