package io.quorate.client.internal;

import io.quorate.client.Bytes;
import io.quorate.client.Collection;
import io.quorate.client.Compare;
import io.quorate.client.Document;
import io.quorate.client.KeyValue;
import io.quorate.client.Kv;
import io.quorate.client.LostDocument;
import io.quorate.client.LostKey;
import io.quorate.client.LostRecord;
import io.quorate.client.NotFoundException;
import io.quorate.client.Op;
import io.quorate.client.Promotion;
import io.quorate.client.QuorateException;
import io.quorate.client.Replica;
import io.quorate.client.Replication;
import io.quorate.client.ReplicationSettings;
import io.quorate.client.ReplicationStats;
import io.quorate.client.ReplicationStatus;
import io.quorate.client.Rollback;
import io.quorate.client.Transaction;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.proto.v1.Reign;
import io.quorate.proto.v1.RollbackReply;
import io.quorate.proto.v1.RollbackRequest;
import io.quorate.proto.v1.StatusRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** {@link Replication} as the cluster's status has it. */
record ReplicationView(
    Unary unary, Kv kv, Function<String, Collection> collections, Duration timeout)
    implements Replication {
  @Override
  public Replication withTimeout(Duration bound) {
    return new ReplicationView(
        unary, kv.withTimeout(bound), name -> collections.apply(name).withTimeout(bound), bound);
  }

  @Override
  public ReplicationStatus status() {
    return ask().status();
  }

  @Override
  public ReplicationStats stats() {
    return ask().stats();
  }

  @Override
  public List<Replica> replicas() {
    return ask().replicas();
  }

  @Override
  public String configure(String endpoint, ReplicationSettings settings) {
    var request =
        io.quorate.proto.v1.ReplicationSettings.newBuilder()
            .setRole(settings.role())
            .setBindAddress(settings.bindAddress())
            .setPrimaryAddress(settings.primaryAddress())
            .setHeartbeatIntervalS(seconds(settings.heartbeatInterval()))
            .setLogSize(settings.logSize())
            .setReconnectIntervalS(seconds(settings.reconnectInterval()))
            .build();
    return unary
        .sendTo(endpoint, ClusterGrpc.getConfigureReplicationMethod(), request, timeout)
        .getMessage();
  }

  @Override
  public Promotion planPromotion(String node) {
    return new Promotions(unary, timeout)
        .ask(PromotionRequest.newBuilder().setNode(node).setPlan(true));
  }

  @Override
  public Promotion promote(String node, boolean acceptLoss) {
    return new Promotions(unary, timeout)
        .ask(
            PromotionRequest.newBuilder()
                .setNode(node)
                .setAcceptLoss(acceptLoss)
                .setTimeoutMs(Unary.serverMs(timeout)));
  }

  @Override
  public Promotion autoFailover(boolean on) {
    return new Promotions(unary, timeout)
        .ask(PromotionRequest.newBuilder().setReign(on ? Reign.ELECTED : Reign.APPOINTED));
  }

  @Override
  public List<Rollback> rollbacks() {
    var nodes = ask().replicas().stream().map(Replica::address);
    var addresses = Stream.concat(unary.addresses().stream(), nodes).distinct().toList();
    var found = new TreeMap<String, Rollback>();
    QuorateException last = null;
    var answered = false;
    for (var address : addresses) {
      try {
        for (var each : rollbacks(address, RollbackRequest.newBuilder()).getRollbacksList()) {
          found.put(each.getNode() + "/" + each.getName(), decode(address, each));
        }
        answered = true;
      } catch (QuorateException silent) { // what it has is told when it is back
        last = silent;
      }
    }
    if (!answered && last != null) {
      throw last;
    }
    // Of two that have written a key the later one is to be replayed first.
    return found.values().stream()
        .sorted(
            Comparator.comparingLong(Rollback::epoch)
                .thenComparingLong(Rollback::operations)
                .reversed())
        .toList();
  }

  private RollbackReply rollbacks(String address, RollbackRequest.Builder request) {
    return unary.askOf(address, ClusterGrpc.getRollbacksMethod(), request.build(), timeout);
  }

  private static Rollback decode(String address, io.quorate.proto.v1.Rollback rollback) {
    return new Rollback(
        rollback.getName(),
        rollback.getNode(),
        address,
        rollback.getEpoch(),
        rollback.getContinuedIn(),
        rollback.getIndex(),
        Instant.ofEpochMilli(rollback.getWrittenMs()),
        rollback.getOperations(),
        rollback.getKeys(),
        rollback.getDocuments(),
        rollback.getCollections(),
        rollback.getIncomplete(),
        rollback.getReplayed(),
        rollback.getFile());
  }

  @Override
  public void lost(Rollback rollback, Consumer<LostRecord> taker) {
    var from = 0L;
    do {
      var request = RollbackRequest.newBuilder().setName(rollback.name()).setFrom(from);
      var page = rollbacks(rollback.address(), request);
      for (var each : page.getRecordsList()) {
        taker.accept(
            each.getCollection().isEmpty()
                ? key(each, rollback.index())
                : document(each, rollback.index()));
      }
      from = page.getNext();
    } while (from != 0);
  }

  private LostKey key(io.quorate.proto.v1.LostRecord key, long index) {
    var now = kv.get(Decode.bytes(key.getKey())).kv();
    var value = now.map(KeyValue::value);
    var lost = key.hasValue() ? Optional.of(Decode.bytes(key.getValue())) : Optional.<Bytes>empty();
    var written = now.filter(found -> found.modifyIndex() > index).isPresent();
    return new LostKey(
        Decode.bytes(key.getKey()), lost, value, key.getLeaseId(), written && !value.equals(lost));
  }

  private LostDocument document(io.quorate.proto.v1.LostRecord record, long index) {
    var id = record.getKey().toStringUtf8();
    var lost =
        record.hasDocument()
            ? Optional.of(DocumentWire.document(record.getDocument()))
            : Optional.<Document>empty();
    var collection = collections.apply(record.getCollection());
    var exists = true;
    var now = Optional.<Document>empty();
    try {
      now = collection.get(id);
    } catch (NotFoundException e) {
      exists = false;
    }
    var written = now.filter(found -> found.modifyIndex() > index).isPresent();
    var found = new LostDocument(record.getCollection(), id, lost, now, exists, written);
    return found.isAsLost()
        ? new LostDocument(record.getCollection(), id, lost, now, exists, false)
        : found;
  }

  @Override
  public List<LostRecord> replay(Rollback rollback) {
    var left = new ArrayList<LostRecord>();
    lost(
        rollback,
        lost -> {
          if (!lost.isAsLost()
              && (!mayReplay(lost)
                  || !kv.transaction(
                          Transaction.when(modifyIndex(lost).lessThan(rollback.index() + 1))
                              .then(write(lost)))
                      .succeeded())) {
            left.add(lost);
          }
        });
    var unused =
        rollbacks(
            rollback.address(),
            RollbackRequest.newBuilder().setName(rollback.name()).setReplayed(true));
    return left;
  }

  private static boolean mayReplay(LostRecord lost) {
    return lost instanceof LostKey key ? key.leaseId() == 0 : ((LostDocument) lost).hasCollection();
  }

  private static Compare.OfNumber modifyIndex(LostRecord lost) {
    return lost instanceof LostDocument document
        ? Compare.modifyIndex(document.collection(), document.id())
        : Compare.modifyIndex(((LostKey) lost).key());
  }

  @Override
  public void replay(LostRecord lost) {
    var unused = kv.transaction(Transaction.when().then(write(lost)));
  }

  private static Op write(LostRecord lost) {
    if (lost instanceof LostDocument document) {
      return document
          .lost()
          .<Op>map(found -> Op.upsert(document.collection(), found))
          .orElseGet(() -> Op.deleteDocuments(document.collection(), document.id()));
    }
    var key = (LostKey) lost;
    return key.lost()
        .<Op>map(value -> Op.put(key.key(), value))
        .orElseGet(() -> Op.delete(key.key()));
  }

  private static int seconds(Duration interval) {
    if (interval.isNegative() || !interval.equals(Duration.ofSeconds(interval.toSeconds()))) {
      throw new IllegalArgumentException(
          "an interval of replication has whole seconds; found " + interval);
    }
    return Math.toIntExact(interval.toSeconds());
  }

  private DecodeReplication ask() {
    var request = StatusRequest.newBuilder().setTimeoutMs(Unary.serverMs(timeout)).build();
    return new DecodeReplication(unary.ask(ClusterGrpc.getStatusMethod(), request, timeout));
  }
}
