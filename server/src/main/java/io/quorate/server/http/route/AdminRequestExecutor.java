package io.quorate.server.http.route;

import com.google.common.base.Preconditions;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.server.admin.AdminCall;
import io.quorate.server.admin.AdminCallTable;
import io.quorate.server.admin.AdminServices;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.rpc.AsyncCalls;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Runs the entries of {@link AdminCallTable} for HTTP routes, each on a thread of its own.
 * Thread-safe.
 *
 * @param requireServing throws RequestException while the node rejects client requests
 * @param self supplies the status of this node
 */
public record AdminRequestExecutor(
    AdminServices services, Runnable requireServing, Supplier<NodeStatus> self) {
  public static final String NODE = "the name or ID of the node, or _local for the contacted node";
  public static final String DRY_RUN = "if true, only reports what would happen";
  public static final String ACCEPT_LOSS =
      "if true, proceeds even if acknowledged writes will or may be lost";

  /** Completes a route that runs an entry with its {@linkplain #toRequest fields}. */
  public <F extends Record, Q extends Message, A extends Message> Route<F, A> route(
      Route.Builder route, AdminCall<Q, A> entry, Class<F> fields) {
    return route.other(
        entry.rule(),
        fields,
        entry.replyType(),
        (it, call) -> call(entry, toRequest(entry, it), call));
  }

  /**
   * Copies the fields of a route to the fields of the same name in an entry's request. A number
   * must have the Java type of its counterpart. Only {@code node} need not have a counterpart,
   * because it may select the node that serves the request.
   */
  @SuppressWarnings("unchecked") // A message's builder builds a message of the same type.
  public <Q extends Message> Q toRequest(AdminCall<Q, ?> entry, Record fields) {
    Message.Builder request = entry.emptyRequest().toBuilder();
    for (RecordComponent component : ApiJson.components(fields.getClass())) {
      String name = ApiJson.name(component);
      Object value = ApiJson.value(component, fields);
      FieldDescriptor field = request.getDescriptorForType().findFieldByName(name);
      Preconditions.checkState(field != null || name.equals("node"), "no request field %s", name);
      if (field != null && value != null) {
        request.setField(field, toValue(field, value));
      }
    }
    return (Q) request.build();
  }

  private Object toValue(FieldDescriptor field, Object value) {
    String name = field.getName();
    return switch (value) {
      case Enum<?> constant -> constant.name().toLowerCase(Locale.ROOT);
      case String node when name.equals("node") && node.equals("_local") -> self.get().getNodeId();
      default -> value;
    };
  }

  /** Runs an entry with the request's {@code timeout_ms}, or else with its own timeout. */
  public <Q extends Message, A extends Message> CompletableFuture<A> call(
      AdminCall<Q, A> entry, Q request, ApiCall call) {
    RequestContext context = call.context();
    return call.options().timeoutMs() == 0
        ? call(entry, request, context.caller())
        : call(entry, request, context);
  }

  /** Runs an entry with its own timeout. */
  public <Q extends Message, A extends Message> CompletableFuture<A> call(
      AdminCall<Q, A> entry, Q request, Caller caller) {
    return call(entry, request, new RequestContext(Deadline.after(entry.timeout()), caller));
  }

  private <Q extends Message, A extends Message> CompletableFuture<A> call(
      AdminCall<Q, A> entry, Q request, RequestContext context) {
    Supplier<A> task = () -> entry.run(services, request, context);
    if (entry.alwaysServed()) {
      return run(task);
    }
    requireServing.run();
    return CompletableFuture.supplyAsync(task, AsyncCalls.VIRTUAL_THREADS);
  }

  public CompletableFuture<ClusterStatus> status(Deadline deadline) {
    var context = new RequestContext(deadline, Caller.SELF);
    return call(AdminCallTable.STATUS, StatusRequest.getDefaultInstance(), context);
  }

  public CompletableFuture<ClusterStatus> status(ApiCall call) {
    return status(call.context().deadline());
  }

  /**
   * Runs a task that concerns a node's own files if the node is this one, and otherwise redirects
   * the client to that node. The task does not depend on the rest of the cluster being available.
   */
  public <A> CompletableFuture<A> onNode(
      String node, ApiCall call, Supplier<CompletableFuture<A>> task) {
    return isLocal(node) ? task.get() : status(call).thenCompose(all -> redirect(all, node, call));
  }

  /** Runs an entry as such a task. */
  public <Q extends Message, A extends Message> CompletableFuture<A> onNode(
      String node, AdminCall<Q, A> entry, Q request, ApiCall call) {
    return onNode(node, call, () -> call(entry, request, call));
  }

  /**
   * Runs an entry like {@link #onNode}, but forwards the request if both nodes are members. A
   * browser cannot follow a redirect to another origin.
   */
  public <Q extends Message, A extends Message> CompletableFuture<A> onNodeOrForward(
      String node, AdminCall<Q, A> entry, Q request, ApiCall call) {
    if (isLocal(node)) {
      return call(entry, request, call);
    }
    String ownId = self.get().getNodeId();
    Supplier<A> forward =
        () -> services.asMember().forwarder().runOn(node, entry, services, request, call.context());
    return status(call)
        .thenCompose(all ->
            isMember(all, ownId) && isMember(all, node)
                ? CompletableFuture.supplyAsync(forward, AsyncCalls.VIRTUAL_THREADS)
                : redirect(all, node, call));
  }

  public boolean isLocal(String node) {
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
