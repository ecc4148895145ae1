package io.quorate.server.http.v1;

import static io.quorate.server.security.Rule.CLUSTER_READ;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.proto.v1.ClientList;
import io.quorate.proto.v1.ClientsRequest;
import io.quorate.proto.v1.TopReport;
import io.quorate.proto.v1.TopRequest;
import io.quorate.proto.v1.WatchList;
import io.quorate.server.api.LoadApi;
import io.quorate.server.http.route.AdminCalls;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.route.Route;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Defines the endpoints that show which clients cause the cluster's load. */
public record LoadRoutes(AdminCalls admin) {
  record Top(
      @JsonPropertyDescription("the figure to rank by: requests (the default), bytes or time")
          @Nullable String sort,
      @JsonPropertyDescription("the maximum length of each list, up to 1,000; default: 10")
          @Nullable Long limit) {}

  record Clients(
      @JsonPropertyDescription("the name, user or host of the clients; default: all")
          @Nullable String client,
      @JsonPropertyDescription("the maximum length of each list, up to 1,000; default: 100")
          @Nullable Long limit) {
    ClientsRequest toRequest() {
      return ClientsRequest.newBuilder()
          .setClient(JsonFields.orEmpty(client))
          .setLimit(checked(limit))
          .build();
    }
  }

  public List<Route<?, ?>> all() {
    return List.of(
        Route.v1("GET", "/v1/cluster/top", "getTop", "returns the largest sources of load")
            .other(CLUSTER_READ, Top.class, TopReport.class, this::top),
        Route.v1("GET", "/v1/cluster/clients", "listClients", "lists the clients")
            .other(CLUSTER_READ, Clients.class, ClientList.class, this::clients),
        Route.v1("GET", "/v1/cluster/watches", "listWatches", "lists the open watches")
            .other(CLUSTER_READ, Clients.class, WatchList.class, this::watches));
  }

  private CompletableFuture<TopReport> top(Top request, ApiCall call) {
    var top =
        TopRequest.newBuilder()
            .setSort(JsonFields.orEmpty(request.sort))
            .setLimit(checked(request.limit));
    return admin.query((api, it, context) -> api.load().top(it, context), top.build(), call);
  }

  private CompletableFuture<ClientList> clients(Clients request, ApiCall call) {
    return admin.query(
        (api, it, context) -> api.load().clients(it, context), request.toRequest(), call);
  }

  private CompletableFuture<WatchList> watches(Clients request, ApiCall call) {
    return admin.query(
        (api, it, context) -> api.load().watches(it, context), request.toRequest(), call);
  }

  private static int checked(@Nullable Long limit) {
    return limit == null ? 0 : (int) JsonFields.inRange("limit", limit, 1, LoadApi.MAX_LIMIT);
  }
}
