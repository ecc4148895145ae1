/**
 * The node's HTTP server, which serves the JSON API as well as load balancers, orchestrators and
 * monitoring. Liveness never depends on a quorum. Readiness means that the node serves reads, and
 * writability means that a write could be committed now. A failing probe returns the reason. Errors
 * are returned as JSON.
 *
 * <p>{@link io.quorate.server.http.JettyListener} runs Jetty with resource limits, and {@link
 * io.quorate.server.http.ExchangeHandler} dispatches each request to its route.
 */
@NullMarked
package io.quorate.server.http;

import org.jspecify.annotations.NullMarked;
