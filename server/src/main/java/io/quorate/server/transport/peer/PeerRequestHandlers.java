package io.quorate.server.transport.peer;

import io.quorate.proto.internal.v1.CompareReply;
import io.quorate.proto.internal.v1.CompareRequest;
import io.quorate.proto.internal.v1.ElectionAnswer;
import io.quorate.proto.internal.v1.ElectionQuestion;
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
 * What this node answers to questions on a link. None may block; failures are RequestExceptions.
 *
 * @param readIndex as leader only
 * @param sound whether this node's state may be trusted: a halted node confirms nobody's leadership
 * @param status of this node
 * @param leaderLost takes a member's word, by its peer id, that it has lost the leader
 * @param intent takes the leader's word of why it is about to give leadership away
 * @param election tells a new leader of the election that it won
 * @param formerLeader takes the word of a leader that was replaced, as leader only
 * @param compare takes a step of a comparison of the members' data
 * @param progress takes a member's news of how far it has applied
 * @param replicas takes the leader's word of how far each replica is, and whose data differs
 * @param progressWanted the leader waits for this member's news
 * @param commonLog takes the index up to which every member has the log, -1 = not known of all
 */
public record PeerRequestHandlers(
    WriteApi writes,
    Function<ReadIndexRequest, CompletableFuture<ReadIndexReply>> readIndex,
    BooleanSupplier sound,
    Supplier<NodeStatus> status,
    Consumer<Progress> progress,
    Consumer<Replicas> replicas,
    Runnable progressWanted,
    LongConsumer commonLog,
    BiConsumer<String, LeaderLost> leaderLost,
    Consumer<LeadershipIntent> intent,
    BiFunction<String, ElectionQuestion, CompletableFuture<ElectionAnswer>> election,
    Function<FormerLeader, CompletableFuture<Void>> formerLeader,
    Function<CompareRequest, CompletableFuture<CompareReply>> compare) {}
