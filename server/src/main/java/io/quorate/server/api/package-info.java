/**
 * The interfaces through which the gRPC and HTTP servers call the rest of the node: {@link
 * io.quorate.server.api.WriteApi} and {@link io.quorate.server.api.ReadApi}. The package also
 * defines the single exception for failed requests, which carries the protocol's error message, and
 * the deadline that bounds every wait.
 *
 * <p>The implementations of these interfaces do not depend on the servers.
 */
@NullMarked
package io.quorate.server.api;

import org.jspecify.annotations.NullMarked;
