package io.quorate.client.internal;

import io.quorate.client.OperationId;
import io.quorate.proto.v1.Reply;
import org.jspecify.annotations.Nullable;

/**
 * A node's reply and the connection on which it arrived. {@code operation} is set only for writes
 * in a session.
 */
record Response(Reply reply, Connection connection, @Nullable OperationId operation) {}
