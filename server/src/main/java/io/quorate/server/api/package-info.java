/**
 * What the edges call, and nothing else: {@link io.quorate.server.api.WriteApi}, {@link
 * io.quorate.server.api.ReadApi} and {@link io.quorate.server.api.ClusterApi}, and how a request
 * can fail: one exception that carries the wire's own error, and the deadline that bounds every
 * wait. An edge needs no other package of the node; what stands behind these ports knows no edge.
 */
@NullMarked
package io.quorate.server.api;

import org.jspecify.annotations.NullMarked;
