/**
 * gRPC as both sides of it need it: channels to other nodes, one call with its deadline, errors to
 * statuses and back, and the header that names the group which a call is for.
 */
@NullMarked
package io.quorate.server.transport.rpc;

import org.jspecify.annotations.NullMarked;
