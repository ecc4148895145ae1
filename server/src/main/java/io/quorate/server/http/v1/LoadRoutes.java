package io.quorate.server.http.v1;

import static io.quorate.server.admin.AdminCallTable.CLIENTS;
import static io.quorate.server.admin.AdminCallTable.TOP;
import static io.quorate.server.admin.AdminCallTable.WATCHES;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.server.api.InRange;
import io.quorate.server.http.route.AdminRequestExecutor;
import io.quorate.server.http.route.Route;
import io.quorate.server.request.load.LoadTracker;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Defines the endpoints that show which clients cause the cluster's load. */
public record LoadRoutes(AdminRequestExecutor admin) {
  record Top(
      @JsonPropertyDescription("the figure to rank by: requests (the default), bytes or time")
          @Nullable String sort,
      @JsonPropertyDescription("the maximum length of each list, up to 1,000; default: 10")
          @InRange(max = LoadTracker.MAX_LIMIT)
          @Nullable Integer limit) {}

  record Clients(
      @JsonPropertyDescription("the name, user or host of the clients; default: all")
          @Nullable String client,
      @JsonPropertyDescription("the maximum length of each list, up to 1,000; default: 100")
          @InRange(max = LoadTracker.MAX_LIMIT)
          @Nullable Integer limit) {}

  public List<Route<?, ?>> all() {
    return List.of(
        admin.route(
            Route.v1("GET", "/v1/cluster/top", "getTop", "returns the largest sources of load"),
            TOP,
            Top.class),
        admin.route(
            Route.v1("GET", "/v1/cluster/clients", "listClients", "lists the clients"),
            CLIENTS,
            Clients.class),
        admin.route(
            Route.v1("GET", "/v1/cluster/watches", "listWatches", "lists the open watches"),
            WATCHES,
            Clients.class));
  }
}
