/**
 * The classes from which HTTP endpoints are built. A {@link io.quorate.server.http.route.Route}
 * defines one endpoint, with records for its request and response fields, which {@link
 * io.quorate.server.http.route.ApiJson} converts. Its handler reads and writes through an {@link
 * io.quorate.server.http.route.ApiCall}. Handlers run on Jetty's platform threads and must not
 * block for long.
 */
@NullMarked
package io.quorate.server.http.route;

import org.jspecify.annotations.NullMarked;
