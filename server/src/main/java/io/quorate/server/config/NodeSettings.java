package io.quorate.server.config;

import static io.quorate.server.config.SettingTypes.GIB;
import static io.quorate.server.config.SettingTypes.MIB;
import static io.quorate.server.config.SettingTypes.bytes;
import static io.quorate.server.config.SettingTypes.duration;
import static io.quorate.server.config.SettingTypes.oneOf;
import static io.quorate.server.config.SettingTypes.size;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The settings of a node's identity, its membership in the cluster and its memory. */
public final class NodeSettings {
  static final SettingGroup GROUP = new SettingGroup();

  static final Setting<String> CLUSTER =
      GROUP.constant(
          "cluster",
          SettingTypes.NAME,
          "quorate",
          "The name of the cluster. Nodes with a different cluster name are rejected.");

  public static final Setting<Path> DATA_DIR =
      GROUP.byRoleOrMirror(
          "node.data_dir",
          SettingTypes.PATH,
          new SettingDefault.Required<>(),
          new SettingDefault.Derived<>(
              List.of(
                  NetworkSettings.BASE_PORT,
                  NetworkSettings.ADVERTISE_HOST,
                  NetworkSettings.LISTEN_HOST,
                  NetworkSettings.GRPC_PORT,
                  NetworkSettings.HTTP_PORT),
              DefaultDataDirectory.SOURCE.text(),
              settings -> DefaultDataDirectory.find(Path.of("").toAbsolutePath(), settings)),
          "The directory for the node's identity, log and data. A node that starts with an empty"
              + " directory is a new peer.");

  public static final Setting<String> NAME =
      GROUP.byRoleOrMirror(
          "node.name",
          SettingTypes.NAME,
          new SettingDefault.Required<>(),
          new SettingDefault.Derived<>(
              List.of(DATA_DIR, NetworkSettings.ADVERTISE_HOST, NetworkSettings.GRPC_PORT),
              "address at the first start",
              NodeSettings::nodeName),
          "The name of this node, which must be unique in the cluster.");

  public static final Setting<IntendedRole> ROLE =
      GROUP.byRole(
          "node.role",
          oneOf(IntendedRole.class),
          new SettingDefault.Constant<>(IntendedRole.VOTER),
          new SettingDefault.Derived<>(
              List.of(ReplicationSettings.ROLE, ReplicationSettings.AUTO_FAILOVER),
              ReplicationSettings.ROLE.name(),
              settings ->
                  switch (settings.get(ReplicationSettings.ROLE)) {
                    case WITNESS -> IntendedRole.WITNESS;
                    case PRIMARY -> IntendedRole.VOTER;
                    case REPLICA, NONE ->
                        settings.get(ReplicationSettings.AUTO_FAILOVER)
                            ? IntendedRole.VOTER
                            : IntendedRole.LEARNER;
                  }),
          "The role that the node takes once it has caught up: voter, learner or witness. A witness"
              + " votes and stores the log, but no data.");

  public static final Setting<String> REGION =
      GROUP.constant(
          "node.region",
          SettingTypes.REGION,
          "",
          "The region of the node, such as us-east-1. Clients that specify the same region prefer"
              + " this node for reads.");

  static final Setting<List<InitialMember>> MEMBERS =
      GROUP.byRole(
          "members",
          SettingTypes.MEMBERS,
          new SettingDefault.Constant<>(List.of()),
          new SettingDefault.Derived<>(
              List.of(NAME, NetworkSettings.ADVERTISE_HOST, NetworkSettings.GRPC_PORT),
              ReplicationSettings.ROLE.name(),
              settings -> isPrimary(settings) ? List.of(self(settings)) : List.of()),
          "The initial voters, as a list of name=host:port. List only this node for a single-node"
              + " cluster. A node that is not listed joins the listed members; if the list is"
              + " empty, the node waits for `quorate node add`.");

  public static final Setting<Duration> REPLACE_AFTER =
      GROUP.byPreset(
          "membership.replace_after",
          duration(ofSeconds(1), ofDays(365)),
          ofMinutes(5),
          ofMinutes(10),
          ofMinutes(1),
          "How long a member must be unresponsive before a new node with the same name at another"
              + " address replaces it. To replace it immediately, run `quorate node remove`.");

  public static final Setting<Boolean> ALLOW_BOOTSTRAP =
      GROUP.constant(
          "membership.allow_bootstrap",
          SettingTypes.BOOLEAN,
          true,
          "Whether a node with an empty data directory may bootstrap a new cluster. Set this to"
              + " false after the first start, so that a node that has lost its disk can only"
              + " rejoin.");

  public static final Setting<Duration> BOOTSTRAP_DELAY =
      GROUP.constant(
          "membership.bootstrap_delay",
          duration(Duration.ZERO, ofMinutes(5)),
          ofMillis(500),
          "How long a node with an empty data directory waits before it bootstraps a single-node"
              + " cluster. If members of an existing cluster contact it during this time, it"
              + " rejoins them instead.");

  public static final Setting<Preset> PRESET =
      GROUP.constant(
          "preset",
          oneOf(Preset.class),
          Preset.LAN,
          "The set of default timeouts and sizes: lan for one data center, wan for multiple"
              + " regions, or ci for slow test machines.");

  static final Setting<Long> MEMORY_BUDGET =
      GROUP.constant(
          "memory.budget",
          bytes(0, Long.MAX_VALUE)
              // A size such as 2048 is valid syntax, but its unit was probably forgotten.
              .where("", size -> size == 0 || size >= MIB)
              .withSyntax("an integer with a binary unit, such as 1536MiB or 2GiB")
              .where(
                  "0, or at least 512MiB (the minimum for a node) and at most 1TiB",
                  size -> size == 0 || (size >= MemoryBudget.MIN_BYTES && size <= 1024 * GIB)),
          0L,
          "The total memory of the node, from which its heap, caches and buffers are derived. With"
              + " `quorate server`, the default is the container's memory limit, or else a quarter"
              + " of the machine's memory, from 512MiB to 4GiB. Other nodes, and those with an"
              + " explicit -Xmx, default to 0, which means no budget.");

  private NodeSettings() {}

  private static boolean isPrimary(ResolvedSettings settings) {
    return settings.get(ReplicationSettings.ROLE) == ReplicationRole.PRIMARY;
  }

  private static InitialMember self(ResolvedSettings settings) {
    return new InitialMember(
        settings.get(NAME),
        settings.get(NetworkSettings.ADVERTISE_HOST),
        settings.get(NetworkSettings.GRPC_PORT));
  }

  /**
   * Returns the node name stored in the data directory, or derives one from the node's address at
   * first startup. The name is kept when the address changes, because other members identify the
   * node by name.
   */
  private static String nodeName(ResolvedSettings settings) {
    return new StoredNodeConfig(settings.get(DATA_DIR))
        .nodeName()
        .orElseGet(() -> {
          String name =
              (settings.get(NetworkSettings.ADVERTISE_HOST)
                      + "-"
                      + settings.get(NetworkSettings.GRPC_PORT))
                  .replaceAll("[^A-Za-z0-9._-]", "-");
          return name.substring(Math.max(0, name.length() - 63));
        });
  }
}
