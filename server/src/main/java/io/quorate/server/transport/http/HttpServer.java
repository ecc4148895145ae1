package io.quorate.server.transport.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.KvApi;
import io.quorate.server.config.ReplicationConfigurator;
import io.quorate.server.transport.rpc.StatusMapper;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The HTTP server: its routes, with an index at / and a description at /openapi.json. */
public final class HttpServer implements AutoCloseable {
  private final HttpConfig config;
  private final GroupApis group;
  private final ExchangeHandler exchanges;
  private @Nullable JettyListener opened;

  /**
   * Opens nothing yet.
   *
   * @param waitsFor what callers are told while there is no group
   * @param metrics the text that Prometheus reads
   * @param status this node's own
   * @param configurator takes the JSON of /replication/configure; throws ConfigException
   * @param promotions may block
   */
  public HttpServer(
      HttpConfig config,
      StatusMapper errors,
      Supplier<String> waitsFor,
      NodeHealth health,
      Supplier<String> metrics,
      Supplier<NodeStatus> status,
      Function<String, ReplicationConfigurator.Reply> configurator,
      Function<PromotionRequest, PromotionReply> promotions) {
    this.config = config;
    this.group = new GroupApis(waitsFor);
    List<Route<?, ?>> routes = new ArrayList<>();
    routes.addAll(
        List.of(
            Route.page("/metrics", "for Prometheus", String.class, metrics),
            Route.page(
                "/livez",
                "200 while the process is worth keeping",
                ProbeReply.Live.class,
                () -> ProbeReply.Live.of(health.notLiveReason())),
            Route.page(
                "/readyz",
                "200 while this node serves reads and a leader counts on it",
                ProbeReply.Ready.class,
                () -> ProbeReply.Ready.of(health.notReadyReason())),
            Route.page(
                "/writable",
                "200 while a write sent to this node could be committed",
                ProbeReply.Writable.class,
                () -> ProbeReply.Writable.of(health.notWritableReason())),
            Route.page("/status", "this node's own status", NodeStatus.class, status)));
    KvRequests requests = new KvRequests(group::keys, () -> status.get().getVoter());
    routes.addAll(new KeyRoutes(requests).all());
    routes.addAll(new DocumentRoutes(requests).all());
    routes.addAll(
        new ReplicationRoutes(config, group::cluster, status, configurator, promotions).all());
    routes.add(
        Route.page(
            "/openapi.json",
            "all calls, with their fields",
            ObjectNode.class,
            () -> OpenApi.of(routes, status.get().getVersion())));
    this.exchanges = new ExchangeHandler(Router.withIndex(routes), config, new HttpErrors(errors));
  }

  /** Throws StartupException when the address cannot be had. */
  public void start() {
    opened = JettyListener.open(config, exchanges, exchanges::refuse);
  }

  /** From now on what needs the group is served. */
  public void serve(KvApi keys, ClusterApi cluster) {
    group.offer(keys, cluster);
  }

  /** As before {@link #serve}. */
  public void withdraw() {
    group.withdraw();
  }

  /** Withdraws, and waits until what is under way is answered, at most this long. */
  public void drain(Duration limit) throws InterruptedException {
    withdraw();
    Deadline deadline = Deadline.after(limit);
    while (exchanges.inFlight() > 0 && !deadline.isPast()) {
      TimeUnit.MILLISECONDS.sleep(5);
    }
  }

  /** Of a started server. */
  public int port() {
    return Objects.requireNonNull(opened).port();
  }

  @Override
  public void close() {
    if (opened != null) {
      opened.close();
    }
  }
}
