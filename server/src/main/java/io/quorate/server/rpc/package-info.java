/**
 * gRPC utilities shared by the client and server sides of a node: channels to other nodes, unary
 * calls as futures, the conversion between errors and gRPC statuses, and the header that identifies
 * the group a call is addressed to. {@link RpcService} describes a protocol that has one port for
 * gRPC and HTTP.
 */
@NullMarked
package io.quorate.server.rpc;

import org.jspecify.annotations.NullMarked;
