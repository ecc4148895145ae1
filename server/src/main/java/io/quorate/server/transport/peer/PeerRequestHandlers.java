package io.quorate.server.transport.peer;

import io.quorate.proto.internal.v1.CompareReply;
import io.quorate.proto.internal.v1.CompareRequest;
import io.quorate.proto.internal.v1.FailureReportReply;
import io.quorate.proto.internal.v1.FailureReportRequest;
import io.quorate.proto.internal.v1.FormerLeader;
import io.quorate.proto.internal.v1.LeaderLost;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.internal.v1.Progress;
import io.quorate.proto.internal.v1.ReadIndexReply;
import io.quorate.proto.internal.v1.ReadIndexRequest;
import io.quorate.proto.internal.v1.Replicas;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.WriteApi;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * The handlers for requests and notifications from peers. Handlers must not block, and report
 * failures as RequestException.
 *
 * @param readIndex the handler for read index requests, which only the leader serves
 * @param healthy a check of whether the local state can be trusted; a halted node does not confirm
 *     leadership
 * @param status the supplier of this node's status
 * @param leaderLost the handler for a member's report that it has lost the leader; receives the
 *     member's peer ID
 * @param intent the handler for the leader's announcement of why it is about to give up leadership
 * @param election the handler for a new leader's query about the election that it won
 * @param formerLeader the handler for a replaced leader's report, which only the leader serves
 * @param compare the handler for one step of a consistency check between members
 * @param progress the handler for a member's report of its applied index
 * @param replicas the handler for the leader's report of each replica's progress and of data
 *     mismatches
 * @param progressWanted the handler for the leader's request for a progress report from this member
 * @param minMatchIndex the handler for the index up to which all members have stored the log; -1 if
 *     some member's index is unknown
 */
public record PeerRequestHandlers(
    WriteApi writes,
    Function<ReadIndexRequest, CompletableFuture<ReadIndexReply>> readIndex,
    BooleanSupplier healthy,
    Supplier<NodeStatus> status,
    Consumer<Progress> progress,
    Consumer<Replicas> replicas,
    Runnable progressWanted,
    LongConsumer minMatchIndex,
    BiConsumer<String, LeaderLost> leaderLost,
    Consumer<LeadershipIntent> intent,
    BiFunction<String, FailureReportRequest, CompletableFuture<FailureReportReply>> election,
    Function<FormerLeader, CompletableFuture<Void>> formerLeader,
    Function<CompareRequest, CompletableFuture<CompareReply>> compare) {}
