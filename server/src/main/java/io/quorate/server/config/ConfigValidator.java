package io.quorate.server.config;

import static io.quorate.server.config.SettingCatalog.*;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * What must hold between settings, each rule with its reason. A rule whose settings are not all
 * known is skipped: that is a problem already.
 */
final class ConfigValidator {
  private final ResolvedSettings settings;
  private final List<String> problems;

  private ConfigValidator(ResolvedSettings settings, List<String> problems) {
    this.settings = settings;
    this.problems = problems;
  }

  /** */
  static void check(ResolvedSettings settings, List<String> problems) {
    ConfigValidator relations = new ConfigValidator(settings, problems);
    relations.addresses();
    relations.members();
    relations.role();
    relations.replicas();
    relations.raft();
    relations.sizes();
  }

  private void addresses() {
    if (known(LISTEN_HOST, INSECURE) && !get(INSECURE) && !Hosts.isLoopback(get(LISTEN_HOST))) {
      problem(
          LISTEN_HOST,
          "other machines can reach this address, and TLS is not available in this version: listen"
              + " on 127.0.0.1, or accept plain text with insecure: true (QUORATE_INSECURE=true)");
    }
    if (known(ADVERTISE_HOST) && Hosts.isWildcard(get(ADVERTISE_HOST))) {
      problem(
          ADVERTISE_HOST,
          "nobody can call a wildcard address: set advertise_host to a name or address that the"
              + " other nodes can reach");
    }
    Map<Integer, Setting<?>> ports = new HashMap<>();
    for (Setting<Integer> key : PORTS) {
      Setting<?> other = known(key) ? ports.putIfAbsent(get(key), key) : null;
      if (other != null) {
        problem(key, other.name() + " is the same port (" + settings.source(other) + ")");
      }
    }
  }

  private void members() {
    if (!known(MEMBERS)) {
      return;
    }
    unique("name", InitialMember::name);
    unique("address", InitialMember::address);
    if (!known(NODE_NAME, ADVERTISE_HOST, LISTEN_GRPC_PORT, NODE_INTENDED)) {
      return;
    }
    InitialMember self =
        get(MEMBERS).stream()
            .filter(member -> member.name().equals(get(NODE_NAME)))
            .findFirst()
            .orElse(null);
    if (self == null) {
      return;
    }
    String address = Hosts.address(get(ADVERTISE_HOST), get(LISTEN_GRPC_PORT));
    if (!self.address().equals(address)) {
      problem(
          MEMBERS,
          "names this node at "
              + self.address()
              + ", but it advertises "
              + address
              + " (advertise_host, listen.grpc_port)");
    }
    if (get(NODE_INTENDED) != IntendedRole.VOTER) {
      problem(NODE_INTENDED, "members names this node, and members are the initial voters");
    }
  }

  private void role() {
    if (!known(
        REPLICATION_ROLE,
        PRIMARY_ADDRESS,
        REPLICATION_MODE,
        MEMBERS,
        NODE_INTENDED,
        AUTO_FAILOVER)) {
      return;
    }
    boolean knowsPrimary = get(PRIMARY_ADDRESS).isPresent();
    switch (get(REPLICATION_ROLE)) {
      case NONE -> {
        if (knowsPrimary) {
          problem(
              PRIMARY_ADDRESS,
              "only a replica or a witness has one: set replication.role to replica or witness");
        }
        return;
      }
      case PRIMARY -> {
        if (knowsPrimary) {
          problem(
              PRIMARY_ADDRESS,
              "this node is to be the primary, and there is only one: remove the address, or set"
                  + " replication.role to replica");
        }
        if (get(MEMBERS).size() > 1) {
          problem(
              MEMBERS,
              "there is only one primary, and replicas join it without being named: remove members;"
                  + " or, for voters that elect a leader, replication.role");
        }
      }
      case REPLICA, WITNESS -> {
        String role = print(REPLICATION_ROLE);
        if (!knowsPrimary) {
          problem(
              PRIMARY_ADDRESS, "a %s needs the address of its primary, host:port".formatted(role));
        }
        if (!get(MEMBERS).isEmpty()) {
          problem(
              MEMBERS,
              "a %s learns them from replication.primary_address: remove them".formatted(role));
        }
        if ((get(REPLICATION_ROLE) == ReplicationRole.WITNESS)
            != (get(NODE_INTENDED) == IntendedRole.WITNESS)) {
          problem(
              NODE_INTENDED,
              "it must say the same as replication.role %s: remove it".formatted(role));
        }
        if (get(NODE_INTENDED) == IntendedRole.VOTER && !get(AUTO_FAILOVER)) {
          problem(
              NODE_INTENDED,
              "a replica is a learner: remove it, or set replication.auto_failover to true");
        }
      }
    }
    if (get(REPLICATION_MODE) == ReplicationMode.CONSENSUS) {
      problem(
          REPLICATION_MODE,
          "a primary and its replicas have mode async, semi-sync or sync; for consensus remove"
              + " replication.role and name the voters in members");
    }
  }

  private void replicas() {
    if (known(REPLICATION_MODE, SYNC_QUORUM)
        && get(REPLICATION_MODE) != ReplicationMode.SYNC
        && get(SYNC_QUORUM) > 1) {
      problem(
          SYNC_QUORUM,
          "it counts in mode sync only, and replication.mode is "
              + print(REPLICATION_MODE)
              + ": set that to sync, or remove the quorum");
    }
    if (known(REPLICA_HEARTBEAT, REPLICA_TIMEOUT)
        && get(REPLICA_HEARTBEAT).multipliedBy(2).compareTo(get(REPLICA_TIMEOUT)) > 0) {
      problem(
          REPLICA_HEARTBEAT,
          "must be at most half of replication.replica_timeout "
              + print(REPLICA_TIMEOUT)
              + ": one late sign of life must not make a replica look disconnected");
    }
  }

  private void unique(String what, Function<InitialMember, String> part) {
    Set<String> seen = new HashSet<>();
    for (InitialMember member : get(MEMBERS)) {
      if (!seen.add(part.apply(member))) {
        problem(MEMBERS, "the " + what + " " + part.apply(member) + " is there twice");
      }
    }
  }

  private void raft() {
    if (known(ELECTION_TIMEOUT_MIN, ELECTION_TIMEOUT_MAX)
        && get(ELECTION_TIMEOUT_MAX).compareTo(get(ELECTION_TIMEOUT_MIN)) <= 0) {
      problem(
          ELECTION_TIMEOUT_MAX,
          "must be above raft.election_timeout_min "
              + print(ELECTION_TIMEOUT_MIN)
              + ": nodes that wait equally long split the vote again and again");
    }
    if (known(HEARTBEAT_INTERVAL, ELECTION_TIMEOUT_MIN)
        && get(HEARTBEAT_INTERVAL).multipliedBy(2).compareTo(get(ELECTION_TIMEOUT_MIN)) >= 0) {
      problem(
          HEARTBEAT_INTERVAL,
          "must be below half of raft.election_timeout_min "
              + print(ELECTION_TIMEOUT_MIN)
              + ": one late heartbeat must not cost an election");
    }
  }

  private void sizes() {
    atMost(
        LOG_SEGMENT_SIZE,
        LOG_KEEP_BYTES,
        2,
        "the log is purged by whole files, so it keeps at least two");
    atMost(FLUSH_BYTES, LOG_KEEP_BYTES, 1, "the log must hold what is not durable yet");
  }

  private void atMost(Setting<Long> small, Setting<Long> large, int times, String reason) {
    if (known(small, large) && get(small) * times > get(large)) {
      problem(
          small,
          "must be at most "
              + (times == 2 ? "half of " : "")
              + large.name()
              + " "
              + print(large)
              + ": "
              + reason);
    }
  }

  private boolean known(Setting<?>... keys) {
    return Stream.of(keys).allMatch(settings::has);
  }

  private <T> T get(Setting<T> key) {
    return settings.get(key);
  }

  private String print(Setting<?> key) {
    return settings.print(key);
  }

  private void problem(Setting<?> key, String expectation) {
    problems.add(
        "%s: %s; found %s (%s)"
            .formatted(key.name(), expectation, print(key), settings.source(key)));
  }
}
