package io.quorate.client;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.quorate.proto.StatusDetails;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ConsistencyToken;
import io.quorate.proto.v1.Empty;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GetResult;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.LeaseGrant;
import io.quorate.proto.v1.LeaseInfo;
import io.quorate.proto.v1.LeaseListResult;
import io.quorate.proto.v1.LeaseResult;
import io.quorate.proto.v1.MultiGetResult;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.PutResult;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Rejected;
import io.quorate.proto.v1.Reply;
import io.quorate.proto.v1.Request;
import io.quorate.proto.v1.ResolveResult;
import io.quorate.proto.v1.ResponseHeader;
import io.quorate.proto.v1.ScanPage;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.proto.v1.SessionResult;
import io.quorate.proto.v1.Topology;
import io.quorate.proto.v1.TopologyNode;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An in-process cluster without consensus: several {@link FakeNode}s that share one map. Sessions
 * deduplicate writes as in a real cluster. Tests control how each request is handled with {@link
 * #script}.
 */
final class FakeCluster implements AutoCloseable {

  enum ResponseMode {
    REPLY,
    NO_RESPONSE,
    CLOSE
  }

  /**
   * How a node handles a request: whether it applies the request, whether it responds, and with
   * which error and delay.
   */
  record Reaction(boolean apply, ResponseMode responseMode, @Nullable Error error, long delayMs) {
    static final Reaction SERVE = new Reaction(true, ResponseMode.REPLY, null, 0);
    static final Reaction APPLY_SILENTLY = new Reaction(true, ResponseMode.NO_RESPONSE, null, 0);
    static final Reaction IGNORE = new Reaction(false, ResponseMode.NO_RESPONSE, null, 0);
    static final Reaction APPLY_AND_CLOSE = new Reaction(true, ResponseMode.CLOSE, null, 0);
    static final Reaction CLOSE = new Reaction(false, ResponseMode.CLOSE, null, 0);

    static Reaction error(ErrorCode code) {
      return error(Error.newBuilder().setCode(code).setMessage("scripted"));
    }

    static Reaction error(Error.Builder error) {
      return new Reaction(false, ResponseMode.REPLY, error.build(), 0);
    }

    static Reaction delayed(long ms) {
      return new Reaction(true, ResponseMode.REPLY, null, ms);
    }
  }

  private static final ByteString GROUP = ByteString.copyFromUtf8("group");

  final FakeGroup group = new FakeGroup();
  final FakeAuth auth = new FakeAuth();
  final FakeWatch watch = new FakeWatch();
  private final List<FakeNode> nodes = new ArrayList<>();
  private final List<FakeNode> mirrors = new CopyOnWriteArrayList<>();
  private final List<FakeNode> removed = new CopyOnWriteArrayList<>();
  private final List<String> advertised = new CopyOnWriteArrayList<>();
  private final TreeMap<ByteString, KeyValue> keys =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());
  private final Map<Long, TreeMap<Long, OperationResult>> sessions = new TreeMap<>();
  private final Set<Long> leases = new HashSet<>();
  private final List<WriteRequest> applied = new ArrayList<>();
  private volatile BiFunction<FakeNode, Request, Reaction> script =
      (node, request) -> Reaction.SERVE;
  private volatile @Nullable FakeNode leader;
  private volatile long term = 1;

  /** The nodes that lag too far behind to serve reads. */
  private final Set<FakeNode> lagging = ConcurrentHashMap.newKeySet();

  /** Whether nodes advertise addresses that the client cannot reach. */
  volatile boolean advertiseUnreachable;

  /** The delay before a node sends its first message on a new gRPC stream. */
  volatile long firstFrameDelayMs;

  /** Whether puts are acknowledged before commit when the request allows it. */
  volatile boolean tentative;

  private long index;

  FakeCluster(int voters) {
    this(voters, 0);
  }

  FakeCluster(int voters, int learners) {
    this(voters, learners, "127.0.0.1");
  }

  FakeCluster(int voters, int learners, String host) {
    for (var i = 1; i <= voters + learners; i++) {
      nodes.add(new FakeNode(this, "n" + i, i <= voters, host));
    }
    leader = nodes.get(0);
  }

  /** Puts all members in one region. Must be called before a client connects. */
  FakeCluster inOneRegion() {
    nodes.forEach(node -> node.setReadSettings("east", 1));
    return this;
  }

  /**
   * Waits until the client has received the first frame of every member. Requires {@link
   * #inOneRegion}, because a client learns a region only from the node itself.
   */
  static void awaitConnections(QuorateClient client) {
    client.awaitReady(Duration.ofSeconds(10));
    await()
        .until(() -> client.topology().nodes().stream().noneMatch(node -> node.region().isEmpty()));
  }

  FakeNode node(int number) {
    return nodes.get(number - 1);
  }

  /** Starts a mirror, which every node then announces to clients. */
  FakeNode addMirror(String region) {
    var mirror = new FakeNode(this, "m" + (mirrors.size() + 1), false, "127.0.0.1");
    mirror.setReadSettings(region, 1);
    mirrors.add(mirror);
    nodes.forEach(FakeNode::pushTopology);
    return mirror;
  }

  /** Stops a mirror, and stops announcing it. */
  void removeMirror(FakeNode mirror) {
    mirrors.remove(mirror);
    mirror.close();
    nodes.forEach(FakeNode::pushTopology);
  }

  List<String> endpoints() {
    return nodes.stream().map(FakeNode::address).toList();
  }

  QuorateClientBuilder client() {
    return QuorateClient.builder().endpoints(endpoints());
  }

  void script(BiFunction<FakeNode, Request, Reaction> reactions) {
    script = reactions;
  }

  Reaction react(FakeNode node, Request request) {
    return script.apply(node, request);
  }

  /**
   * Returns the write requests that the cluster applied, in order and excluding deduplicated
   * retries.
   */
  List<WriteRequest> applied() {
    synchronized (keys) {
      return List.copyOf(applied);
    }
  }

  /** Returns the write requests that the nodes received within client sessions, grouped by node. */
  Stream<WriteRequest> received() {
    return nodes.stream()
        .flatMap(node -> node.received().stream())
        .filter(Request::hasWrite)
        .map(Request::getWrite)
        .filter(write -> write.getSessionId() != 0);
  }

  /**
   * Starts a new term with the given leader, or with no leader if null, and pushes the topology to
   * clients.
   */
  void elect(@Nullable FakeNode node) {
    term = topology().getTerm() + 1;
    leader = node;
    nodes.forEach(FakeNode::pushTopology);
  }

  /**
   * Removes the node from the topology and makes {@code n2} the leader. The removed node keeps
   * responding.
   */
  void remove(FakeNode node) {
    removed.add(node);
    elect(node(2));
  }

  /**
   * Marks the node as lagging or caught up. Only the leader pushes the updated topology to clients.
   */
  void setLagging(FakeNode node, boolean isLagging) {
    if (isLagging) {
      lagging.add(node);
    } else {
      lagging.remove(node);
    }
    Objects.requireNonNull(leader).pushTopology();
  }

  /** Adds a member address to the topology without starting a node at that address. */
  void advertise(String address) {
    advertised.add(address);
    nodes.forEach(FakeNode::pushTopology);
  }

  /** Wipes all nodes and bootstraps a new cluster at the same addresses. */
  void recreate(String name) {
    nodes.forEach(FakeNode::kill);
    synchronized (keys) {
      keys.clear();
      sessions.clear();
      applied.clear();
      index = 0;
    }
    group.id = name;
    nodes.forEach(FakeNode::restart);
  }

  void expireSessions() {
    synchronized (keys) {
      sessions.clear();
    }
  }

  int sessions() {
    synchronized (keys) {
      return sessions.size();
    }
  }

  Topology topology() {
    var currentLeader = leader;
    var topology =
        Topology.newBuilder()
            .setTerm(term)
            .setLeader(currentLeader == null ? "" : currentLeader.advertised());
    for (var node : nodes) {
      if (removed.contains(node)) {
        continue;
      }
      topology.addNodes(
          TopologyNode.newBuilder()
              .setName(node.name())
              .setAddress(node.advertised())
              .setVoter(node.isVoter())
              .setServing(!lagging.contains(node))
              .setId("id-" + node.name()));
    }
    mirrors.forEach(mirror -> topology.addMirrors(mirror.describeAsMirror()));
    advertised.forEach(address ->
        topology.addNodes(TopologyNode.newBuilder().setName(address).setAddress(address)));
    return topology.build();
  }

  ClusterStatus status() {
    var status = ClusterStatus.newBuilder().setCluster("fake").setTerm(term).setWritable(true);
    nodes.forEach(node -> status.addNodesBuilder().setId(node.name()).setAddress(node.address()));
    return status.build();
  }

  boolean isMirror(FakeNode node) {
    return mirrors.contains(node);
  }

  /** Returns the response that a healthy cluster would send. */
  Reply serve(FakeNode node, Request request) {
    var currentLeader = leader;
    if (request.hasWrite() && isMirror(node)) {
      var error = Error.newBuilder().setCode(ErrorCode.NOT_LEADER).setMessage("this is a mirror");
      return Reply.newBuilder().setError(error.setLeader(node.knownTopology().getLeader())).build();
    }
    if (request.hasWrite() && (currentLeader == null || !currentLeader.isAlive())) {
      return Reply.newBuilder()
          .setError(
              Error.newBuilder().setCode(ErrorCode.UNAVAILABLE).setMessage("no leader").build())
          .build();
    }
    synchronized (keys) {
      return request.hasWrite()
          ? write(request.getWrite())
          : Reply.newBuilder().setRead(read(node, request.getRead())).build();
    }
  }

  private Reply write(WriteRequest request) {
    if (request.getSessionId() == 0) {
      return reply(apply(request.getOperation()), false);
    }
    var session = sessions.get(request.getSessionId());
    if (session == null) {
      var expired = Error.newBuilder().setCode(ErrorCode.SESSION_EXPIRED).setMessage("expired");
      return Reply.newBuilder().setError(expired).build();
    }
    var recorded = session.get(request.getSequence());
    if (recorded != null) {
      return reply(recorded, true);
    }
    session.headMap(request.getAcknowledged(), true).clear();
    if (request.getSequence() <= request.getAcknowledged()) {
      var stale = Error.newBuilder().setCode(ErrorCode.STALE_SEQUENCE).setMessage("stale");
      return Reply.newBuilder().setError(stale).build();
    }
    var result = apply(request.getOperation());
    session.put(request.getSequence(), result);
    applied.add(request);
    if (tentative && request.getAcceptTentative()) {
      var early = reply(result.toBuilder().setPut(PutResult.getDefaultInstance()).build(), false);
      return early.toBuilder().setWrite(early.getWrite().toBuilder().setTentative(true)).build();
    }
    return reply(result, false);
  }

  private Reply reply(OperationResult result, boolean duplicate) {
    if (result.getRejected().getCode() == ErrorCode.ABANDONED) {
      var abandoned = Error.newBuilder().setCode(ErrorCode.ABANDONED).setMessage("abandoned");
      return Reply.newBuilder().setError(abandoned).build();
    }
    var write =
        WriteReply.newBuilder()
            .setResult(result)
            .setDuplicate(duplicate)
            .setToken(token())
            .addAcknowledgedBy("n1")
            .setNode("n1");
    return Reply.newBuilder().setWrite(write).build();
  }

  private ConsistencyToken token() {
    return ConsistencyToken.newBuilder()
        .setGroup(GROUP)
        .setEpoch(1)
        .setTerm(term)
        .setIndex(index)
        .build();
  }

  private OperationResult apply(Operation operation) {
    index++;
    var result = OperationResult.newBuilder();
    switch (operation.getKindCase()) {
      case OPEN_SESSION -> {
        sessions.put(index, new TreeMap<>());
        result.setSession(SessionResult.newBuilder().setSessionId(index).setTtlMs(86_400_000));
      }
      case CLOSE_SESSION -> {
        sessions.remove(operation.getCloseSession().getSessionId());
        result.setEmpty(Empty.getDefaultInstance());
      }
      case RESOLVE -> result.setResolve(resolve(operation));
      case PUT -> put(operation, result);
      case LEASE_GRANT -> grant(operation.getLeaseGrant(), result);
      case LEASE_KEEP_ALIVE ->
          result.setLease(
              LeaseResult.newBuilder()
                  .setLeaseId(operation.getLeaseKeepAlive().getLeaseId())
                  .setTtlMs(1_000)
                  .setRemainingMs(1_000));
      default -> result.setEmpty(Empty.getDefaultInstance());
    }
    return result.build();
  }

  private ResolveResult resolve(Operation operation) {
    var request = operation.getResolve();
    var session = sessions.get(request.getSessionId());
    var recorded = session == null ? null : session.get(request.getSequence());
    if (recorded != null) {
      return ResolveResult.newBuilder()
          .setApplied(true)
          .setResult(recorded)
          .setIndex(index)
          .build();
    }
    if (session != null) {
      var tombstone = Rejected.newBuilder().setCode(ErrorCode.ABANDONED);
      session.put(
          request.getSequence(), OperationResult.newBuilder().setRejected(tombstone).build());
    }
    return ResolveResult.newBuilder().setIndex(index).build();
  }

  private void grant(LeaseGrant request, OperationResult.Builder result) {
    var id = request.getLeaseId() == 0 ? 7 : request.getLeaseId();
    if (!leases.add(id)) {
      result.setRejected(Rejected.newBuilder().setCode(ErrorCode.ALREADY_EXISTS));
      return;
    }
    result.setLease(
        LeaseResult.newBuilder()
            .setLeaseId(id)
            .setTtlMs(request.getTtlMs())
            .setRemainingMs(request.getTtlMs()));
  }

  private void put(Operation operation, OperationResult.Builder result) {
    var put = operation.getPut();
    var before = keys.get(put.getKey());
    var version = before == null ? 0 : before.getVersion();
    var precondition = put.getPrecondition();
    if ((precondition.getAbsent() && before != null)
        || (precondition.getVersion() != 0 && precondition.getVersion() != version)) {
      result.setRejected(
          Rejected.newBuilder()
              .setCode(ErrorCode.PRECONDITION_FAILED)
              .setMessage("version " + version)
              .setCurrentVersion(version));
      return;
    }
    var created = before == null ? index : before.getCreateRevision();
    keys.put(
        put.getKey(),
        KeyValue.newBuilder()
            .setKey(put.getKey())
            .setValue(put.getValue())
            .setVersion(version + 1)
            .setCreateRevision(created)
            .setRevision(index)
            .build());
    var done = PutResult.newBuilder().setVersion(version + 1).setCreateRevision(created);
    if (put.getReturnPrevious() && before != null) {
      done.setPrevious(before);
    }
    result.setPut(done).setRevision(index);
  }

  private ReadReply read(FakeNode node, ReadRequest request) {
    var reply = ReadReply.newBuilder().setHeader(header(node));
    switch (request.getKindCase()) {
      case MULTI_GET -> {
        var results = MultiGetResult.newBuilder();
        request.getMultiGet().getKeysList().forEach(key -> results.addResults(get(key)));
        reply.setMultiGet(results);
      }
      case SCAN -> reply.setScan(page(request.getScan()));
      case LEASE_LIST -> reply.setLeases(leases(request.getLeaseList().getPage()));
      default -> reply.setGet(get(request.getGet().getKey()));
    }
    return reply.build();
  }

  /** Returns a page of at most two leases. */
  private LeaseListResult leases(long from) {
    var result = LeaseListResult.newBuilder();
    for (var id : leases.stream().filter(id -> id >= from).sorted().toList()) {
      if (result.getLeasesCount() == 2) {
        return result.setNextPage(id).build();
      }
      result.addLeases(LeaseInfo.newBuilder().setLeaseId(id).setFound(true));
    }
    return result.build();
  }

  private ResponseHeader header(FakeNode node) {
    return ResponseHeader.newBuilder()
        .setNode(node.name())
        .setRole(node == leader ? "leader" : node.isVoter() ? "follower" : "learner")
        .setTerm(term)
        .setAppliedIndex(index)
        .setToken(token())
        .build();
  }

  private GetResult get(ByteString key) {
    var kv = keys.get(key);
    return kv == null
        ? GetResult.getDefaultInstance()
        : GetResult.newBuilder().setFound(true).setKv(kv).build();
  }

  /** Returns a scan page of at most two key-value pairs. The page token is the next key. */
  private ScanPage page(ScanRequest scan) {
    var from = scan.getPage().isEmpty() ? scan.getStart() : scan.getPage();
    var page = ScanPage.newBuilder();
    for (var kv : keys.tailMap(from, true).values()) {
      if (!scan.getEnd().isEmpty()
          && keys.comparator() != null
          && keys.comparator().compare(kv.getKey(), scan.getEnd()) >= 0) {
        break;
      }
      if (page.getKvsCount() == 2) {
        page.setNextPage(kv.getKey());
        break;
      }
      page.addKvs(kv);
    }
    return page.build();
  }

  static io.grpc.StatusRuntimeException failure(Error error) {
    return StatusDetails.attach(Status.UNAVAILABLE, error);
  }

  @Override
  public void close() {
    nodes.forEach(FakeNode::close);
    mirrors.forEach(FakeNode::close);
  }
}
