/**
 * Attributes a node's load to clients and data, for {@code quorate top}, {@code clients} and {@code
 * watches}. {@code TrackedKv} measures each request after authorization, on the thread that
 * completes it, and the {@code Authorizer} reports those that are refused earlier. See
 * docs/development/design/monitoring.md.
 */
@NullMarked
package io.quorate.server.request.load;

import org.jspecify.annotations.NullMarked;
