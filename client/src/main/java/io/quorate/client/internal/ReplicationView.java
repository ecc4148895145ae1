package io.quorate.client.internal;

import com.google.protobuf.ByteString;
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
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;

/** {@link Replication} as the cluster's status has it. */
record ReplicationView(
    Unary unary, Kv kv, Function<String, Collection> collections, Duration timeout)
    implements Replication {
  /** Of two that end alike the one that is replayed stands for both. */
  private static final Comparator<io.quorate.proto.v1.Rollback> BY_END =
      Comparator.comparingLong(io.quorate.proto.v1.Rollback::getEpoch)
          .thenComparingLong(io.quorate.proto.v1.Rollback::getLastTerm)
          .thenComparingLong(io.quorate.proto.v1.Rollback::getLastIndex)
          .thenComparingLong(io.quorate.proto.v1.Rollback::getOperations)
          .thenComparing(io.quorate.proto.v1.Rollback::getReplayed);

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
    var found = new TreeMap<String, Listed>();
    QuorateException last = null;
    var answered = false;
    for (var address : addresses) {
      try {
        for (var each : rollbacks(address, RollbackRequest.newBuilder()).getRollbacksList()) {
          found.put(each.getNode() + "/" + each.getName(), new Listed(address, each));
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
        .sorted(Comparator.comparing(Listed::rollback, BY_END.reversed()))
        .map(each -> decode(each.address(), each.rollback()))
        .toList();
  }

  private record Listed(String address, io.quorate.proto.v1.Rollback rollback) {}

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
    compare(rollback, (lost, index) -> taker.accept(lost));
  }

  /** A key, or the id of a document of a collection. */
  private record Name(String collection, ByteString key) {
    static Name of(io.quorate.proto.v1.LostRecord record) {
      return new Name(record.getCollection(), record.getKey());
    }
  }

  /**
   * @param modifyIndex of what the cluster has now; 0 = nothing
   */
  private record Compared(LostRecord lost, long modifyIndex) {}

  /**
   * Several nodes may have more or less of the same writes. For each key the node that has most
   * counts, and what was replayed for the others is nobody's newer write.
   *
   * @param taker also gets the index up to which a write of the cluster is no conflict
   */
  private void compare(Rollback rollback, ObjLongConsumer<LostRecord> taker) {
    var inLonger = new HashSet<Name>();
    var replayed = new HashMap<Name, io.quorate.proto.v1.LostRecord>();
    var all = rollbacks().stream().filter(each -> each.name().equals(rollback.name())).toList();
    var isLonger = all.stream().anyMatch(each -> each.node().equals(rollback.node()));
    for (var other : all) {
      if (other.node().equals(rollback.node())) {
        isLonger = false;
      } else if (isLonger) {
        records(other, each -> inLonger.add(Name.of(each)));
      } else if (other.replayed()) {
        records(other, each -> replayed.putIfAbsent(Name.of(each), each));
      }
    }
    records(
        rollback,
        each -> {
          if (!inLonger.contains(Name.of(each))) {
            var index =
                Optional.ofNullable(replayed.get(Name.of(each)))
                    .map(shorter -> compare(shorter, rollback.index()))
                    .filter(shorter -> shorter.lost().isAsLost())
                    .map(shorter -> Math.max(shorter.modifyIndex(), rollback.index()))
                    .orElse(rollback.index());
            taker.accept(compare(each, index).lost(), index);
          }
        });
  }

  private void records(Rollback rollback, Consumer<io.quorate.proto.v1.LostRecord> taker) {
    var from = 0L;
    do {
      var request = RollbackRequest.newBuilder().setName(rollback.name()).setFrom(from);
      var page = rollbacks(rollback.address(), request);
      page.getRecordsList().forEach(taker);
      from = page.getNext();
    } while (from != 0);
  }

  private Compared compare(io.quorate.proto.v1.LostRecord record, long index) {
    return record.getCollection().isEmpty() ? key(record, index) : document(record, index);
  }

  private Compared key(io.quorate.proto.v1.LostRecord key, long index) {
    var now = kv.get(Decode.bytes(key.getKey())).kv();
    var value = now.map(KeyValue::value);
    var lost = key.hasValue() ? Optional.of(Decode.bytes(key.getValue())) : Optional.<Bytes>empty();
    long modified = now.map(KeyValue::modifyIndex).orElse(0L);
    var conflict = modified > index && !value.equals(lost);
    return new Compared(
        new LostKey(Decode.bytes(key.getKey()), lost, value, key.getLeaseId(), conflict), modified);
  }

  private Compared document(io.quorate.proto.v1.LostRecord record, long index) {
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
    long modified = now.map(Document::modifyIndex).orElse(0L);
    var found = new LostDocument(record.getCollection(), id, lost, now, exists, modified > index);
    return new Compared(
        found.isAsLost()
            ? new LostDocument(record.getCollection(), id, lost, now, exists, false)
            : found,
        modified);
  }

  @Override
  public List<LostRecord> replay(Rollback rollback) {
    var left = new ArrayList<LostRecord>();
    compare(
        rollback,
        (lost, index) -> {
          if (!lost.isAsLost()
              && (!mayReplay(lost)
                  || !kv.transaction(
                          Transaction.when(modifyIndex(lost).lessThan(index + 1)).then(write(lost)))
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
