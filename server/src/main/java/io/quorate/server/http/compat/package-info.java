/**
 * The endpoints under {@code /kv} and {@code /replication}, which are compatible with the APIs of
 * Synap, Nexus and Vectorizer.
 */
@NullMarked
package io.quorate.server.http.compat;

import org.jspecify.annotations.NullMarked;
