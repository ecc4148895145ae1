package io.quorate.server.rpc;

import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.proto.v1.ResyncReply;
import io.quorate.proto.v1.ResyncRequest;
import io.quorate.proto.v1.RollbackReply;
import io.quorate.proto.v1.RollbackRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.config.ReplicationSettingsStore;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Handlers for the administrative requests that a node serves itself, over gRPC and HTTP, even
 * while its Raft group is not running. Those that receive the caller confirm the access control
 * policy if the request needs it.
 *
 * @param configurator the handler that saves replication settings given as JSON; throws
 *     ConfigException if they are invalid
 * @param promotions the handler for requests to promote a replica or change the replication mode;
 *     may block
 * @param rollbacks the handler for requests about writes that were rolled back after a failover;
 *     may block
 * @param resyncs the handler for requests to resynchronize this node's data; may block briefly
 * @param mirrorPromotions the handler for requests to promote a mirror; may block
 */
public record NodeHandlers(
    Function<String, ReplicationSettingsStore.Reply> configurator,
    BiFunction<PromotionRequest, Caller, PromotionReply> promotions,
    BiFunction<RollbackRequest, Caller, RollbackReply> rollbacks,
    BiFunction<ResyncRequest, Caller, ResyncReply> resyncs,
    BiFunction<PromoteMirrorRequest, Caller, PromoteMirrorReply> mirrorPromotions) {}
