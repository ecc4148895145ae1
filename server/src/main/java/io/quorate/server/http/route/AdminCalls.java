package io.quorate.server.http.route;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.ConfigException;
import io.quorate.server.config.ReplicationSettingsStore;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.CallerInterceptor;
import io.quorate.server.rpc.NodeHandlers;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the administrative calls of the {@code /v1} routes, which block, on their own threads.
 * Thread-safe.
 *
 * @param cluster supplies the cluster API; throws RequestException while it is unavailable
 * @param self supplies the status of this node
 */
public record AdminCalls(
    Supplier<ClusterApi> cluster, NodeHandlers handlers, Supplier<NodeStatus> self) {
  public static final String NODE = "the name or ID of the node, or _local for the contacted node";
  public static final String DRY_RUN = "if true, only reports what would happen";
  public static final String ACCEPT_LOSS =
      "if true, proceeds even if acknowledged writes will or may be lost";

  /** The default time limit of a change, which may have to wait for a node to catch up. */
  private static final int CHANGE_TIMEOUT_MS = 60_000;

  /** A method of {@link ClusterApi}. */
  public interface Method<Q, A> {
    CompletableFuture<A> call(ClusterApi api, Q request, RequestContext context);
  }

  /**
   * The body of /replication/configure. The field names must match those that {@code
   * ReplicationSettingsStore} expects.
   */
  public record Configure(
      @JsonPropertyDescription("the role of this node: master or replica") String role,
      @Nullable String bindAddress,
      @Nullable String masterAddress,
      @JsonPropertyDescription("the heartbeat interval in seconds")
          @Nullable Long heartbeatInterval,
      @JsonPropertyDescription("the number of operations to retain in the replication log")
          @Nullable Long logSize,
      @JsonPropertyDescription("the reconnect interval in seconds")
          @Nullable Long reconnectInterval) {
    public ReplicationSettingsStore.Reply save(NodeHandlers handlers) {
      try {
        return handlers.configure(ApiJson.toText(this));
      } catch (ConfigException e) {
        throw HttpException.invalid(String.valueOf(e.getMessage()));
      }
    }
  }

  public <Q, A> CompletableFuture<A> query(Method<Q, A> method, Q request, ApiCall call) {
    return invoke(method, request, call.context());
  }

  /** Requests a change in the caller's name, which the election history and the log record. */
  public <Q, A> CompletableFuture<A> change(Method<Q, A> method, Q request, ApiCall call) {
    Caller caller = call.context().caller().asRequester();
    return invoke(
        method, request, new RequestContext(Deadline.ofRequest(changeTimeoutMs(call)), caller));
  }

  public static int changeTimeoutMs(ApiCall call) {
    return call.options().timeoutMs() == 0 ? CHANGE_TIMEOUT_MS : call.options().timeoutMs();
  }

  private <Q, A> CompletableFuture<A> invoke(
      Method<Q, A> method, Q request, RequestContext context) {
    return callAs(context.caller(), () -> method.call(cluster.get(), request, context));
  }

  /** Runs a blocking call, which passes the caller's identity on if it is forwarded. */
  public static <A> CompletableFuture<A> callAs(
      Caller caller, Supplier<CompletableFuture<A>> call) {
    return AsyncCalls.callOn(
        AsyncCalls.VIRTUAL_THREADS, () -> CallerInterceptor.callAs(caller, call));
  }

  public CompletableFuture<ClusterStatus> status(ApiCall call) {
    return query(ClusterApi::status, StatusRequest.getDefaultInstance(), call);
  }

  public CompletableFuture<PromotionReply> promote(
      PromotionRequest.Builder request, RequestContext context) {
    return run(() -> handlers.promote(request.build(), context.caller()));
  }

  /** Replaces the alias {@code _local} with the ID of this node. */
  public String resolve(String node) {
    return node.equals("_local") ? self.get().getNodeId() : node;
  }

  /**
   * Runs a task that concerns a node's own files if the node is this one, and otherwise redirects
   * the client to that node. The task does not depend on the rest of the cluster being available.
   */
  public <A> CompletableFuture<A> onNode(String node, ApiCall call, Supplier<A> task) {
    return isLocal(node) ? run(task) : status(call).thenCompose(all -> redirect(all, node, call));
  }

  /**
   * Works like {@link #onNode}, but forwards the request if both nodes are members. A browser
   * cannot follow a redirect to another origin.
   *
   * @param forward sends the request to the member with the given name or ID
   */
  public <A> CompletableFuture<A> onNodeOrForward(
      String node, ApiCall call, Supplier<A> task, Method<String, A> forward) {
    if (isLocal(node)) {
      return run(task);
    }
    String ownId = self.get().getNodeId();
    return status(call)
        .thenCompose(
            all ->
                isMember(all, ownId) && isMember(all, node)
                    ? query(forward, node, call)
                    : redirect(all, node, call));
  }

  private boolean isLocal(String node) {
    NodeStatus local = self.get();
    return List.of("_local", local.getId(), local.getNodeId()).contains(node);
  }

  private static boolean isMember(ClusterStatus status, String node) {
    return status.getNodesList().stream()
        .anyMatch(member -> List.of(member.getId(), member.getNodeId()).contains(node));
  }

  private static <A> CompletableFuture<A> redirect(
      ClusterStatus status, String node, ApiCall call) {
    String address = httpAddress(status, node);
    return CompletableFuture.failedFuture(
        new HttpException(
            307,
            ErrorCode.REFUSED,
            "only %s can serve this request; send it to %s".formatted(node, address),
            Map.of("Location", call.urlAt(address))));
  }

  private static String httpAddress(ClusterStatus status, String node) {
    String address =
        Stream.concat(
                status.getNodesList().stream()
                    .filter(member -> List.of(member.getId(), member.getNodeId()).contains(node))
                    .map(NodeStatus::getHttp),
                status.getMirrorsList().stream()
                    .filter(mirror -> List.of(mirror.getName(), mirror.getNodeId()).contains(node))
                    .map(MirrorStatus::getHttp))
            .findFirst()
            .orElseThrow(() -> RequestException.notFound("no node " + node + " in this cluster"));
    if (address.isEmpty()) {
      throw RequestException.unavailable("the HTTP address of " + node + " is unknown");
    }
    return address;
  }

  /** Uses a platform thread, because the tasks can spend a long time in RocksDB or file I/O. */
  public static <A> CompletableFuture<A> run(Supplier<A> task) {
    return CompletableFuture.supplyAsync(
        task, runnable -> NodeThreads.platform().name("quorate-http-admin").start(runnable));
  }
}
