package io.quorate.server.api;

import io.quorate.proto.v1.ClientList;
import io.quorate.proto.v1.ClientsRequest;
import io.quorate.proto.v1.TopReport;
import io.quorate.proto.v1.TopRequest;
import io.quorate.proto.v1.WatchList;
import java.util.concurrent.CompletableFuture;

/** Reports which clients cause the cluster's load; see load.proto. Does not need a leader. */
public interface LoadApi {
  /** The maximum length of each list in a report. */
  int MAX_LIMIT = 1000;

  CompletableFuture<TopReport> top(TopRequest request, RequestContext context);

  CompletableFuture<ClientList> clients(ClientsRequest request, RequestContext context);

  CompletableFuture<WatchList> watches(ClientsRequest request, RequestContext context);
}
