package io.quorate.server.request.load;

import io.quorate.proto.v1.ClientId;
import io.quorate.proto.v1.LoadEntry;
import io.quorate.proto.v1.LoadRanking;
import io.quorate.proto.v1.TopReport;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The load of one interval on one node. Thread-safe. */
final class LoadInterval {
  final long number;

  private final HeavyHitters<ClientId> clients =
      new HeavyHitters<>(client -> LoadEntry.newBuilder().setClient(client));
  private final HeavyHitters<String> users =
      new HeavyHitters<>(
          user -> LoadEntry.newBuilder().setClient(ClientId.newBuilder().setUser(user)));
  private final HeavyHitters<String> keys = ofTargets(Target.Kind.KEY);
  private final HeavyHitters<String> prefixes = ofTargets(Target.Kind.PREFIX);
  private final HeavyHitters<String> collections = ofTargets(Target.Kind.COLLECTION);

  /** The latest prefix of each depth, which the next key is likely to share. */
  private final @Nullable String[] lastPrefixes = new String[2];

  private Cost total = Cost.ZERO;
  private long request;

  LoadInterval(long number) {
    this.number = number;
  }

  private static HeavyHitters<String> ofTargets(Target.Kind kind) {
    return new HeavyHitters<>(
        name -> LoadEntry.newBuilder().setTarget(new Target(kind, name).toProto()));
  }

  synchronized void add(ClientId client, List<Target> targets, Cost cost) {
    request++;
    total = total.plus(cost);
    clients.add(client, request, client, cost);
    if (!client.getUser().isEmpty()) {
      users.add(client.getUser(), request, client, cost);
    }
    Cost share = cost.dividedAmong(targets.size());
    for (Target target : targets) {
      if (target.kind() == Target.Kind.COLLECTION) {
        collections.add(target.name(), request, client, share);
        continue;
      }
      if (target.kind() == Target.Kind.KEY) {
        keys.add(target.name(), request, client, share);
      }
      addPrefixes(target, client, share);
    }
  }

  private void addPrefixes(Target target, ClientId client, Cost share) {
    for (int depth = 0, end = 0; depth < lastPrefixes.length; depth++) {
      String prefix = lastPrefixes[depth];
      if (prefix == null || !target.name().startsWith(prefix)) {
        prefix = target.prefixAfter(end);
        if (prefix == null) {
          return;
        }
        lastPrefixes[depth] = prefix;
      }
      prefixes.add(prefix, request, client, share);
      end = prefix.length();
    }
  }

  synchronized LoadRanking clients() {
    return clients.entries(Measure.REQUESTS);
  }

  synchronized TopReport report(Measure measure) {
    return TopReport.newBuilder()
        .setTotal(total.toProto())
        .setClients(clients.entries(measure))
        .setUsers(users.entries(measure))
        .setKeys(keys.entries(measure))
        .setPrefixes(prefixes.entries(measure))
        .setCollections(collections.entries(measure))
        .build();
  }
}
