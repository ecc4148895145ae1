/**
 * The node's HTTP port: what load balancers, orchestrators and monitoring ask. Liveness never
 * depends on a quorum, readiness on serving reads, writability on being able to get a write
 * committed now; each says why not. Every answer but the metrics is JSON, also errors.
 *
 * <p>A {@link io.quorate.server.transport.http.Route} is one call; its records are the fields of
 * request and answer. {@link io.quorate.server.transport.http.JettyListener} is Jetty with limits,
 * {@link io.quorate.server.transport.http.ExchangeHandler} brings what arrives to its route. Routes
 * run on Jetty's platform threads and must not block for long.
 */
@NullMarked
package io.quorate.server.transport.http;

import org.jspecify.annotations.NullMarked;
