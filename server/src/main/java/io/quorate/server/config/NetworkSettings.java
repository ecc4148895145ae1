package io.quorate.server.config;

import static io.quorate.server.config.SettingTypes.integer;

import java.util.List;
import java.util.Optional;

/** The settings of a node's addresses, ports and connections. */
public final class NetworkSettings {
  public static final ClientLimits DEFAULT_CONNECTIONS = new ClientLimits(8_000, 10_000);

  static final SettingGroup GROUP = new SettingGroup();

  public static final Setting<Boolean> INSECURE =
      GROUP.constant(
          "insecure",
          SettingTypes.BOOLEAN,
          false,
          "Whether to allow unencrypted connections on addresses that other machines can reach."
              + " Such an address needs this setting unless tls.mode is require.");

  public static final Setting<String> LISTEN_HOST =
      GROUP.byRoleOrMirror(
          "listen.host",
          SettingTypes.HOST,
          new SettingDefault.Constant<>(HostNames.LOOPBACK),
          new SettingDefault.Derived<>(
              List.of(ReplicationSettings.PRIMARY_ADDRESS, MirrorSettings.UPSTREAMS),
              ReplicationSettings.PRIMARY_ADDRESS.name() + " or " + MirrorSettings.UPSTREAMS.name(),
              settings -> HostNames.defaultListenHost(firstContact(settings))),
          "The address on which the gRPC, Raft, HTTP and etcd servers listen.");

  static final Setting<Integer> BASE_PORT =
      GROUP.constant(
          "listen.base_port",
          integer(1, 65_533),
          7400,
          "The first of three consecutive ports, which are the defaults for gRPC, Raft and HTTP.");

  public static final Setting<Integer> GRPC_PORT =
      port("grpc", 0, "The port for gRPC requests from clients and other nodes.");

  public static final Setting<Integer> RAFT_PORT =
      port("raft", 1, "The port for Raft traffic between nodes.");

  public static final Setting<Integer> HTTP_PORT =
      port("http", 2, "The port of the HTTP API for keys, health checks, metrics and status.");

  public static final Setting<Integer> ETCD_PORT =
      GROUP.constant(
          "listen.etcd_port",
          SettingTypes.PORT,
          2379,
          "The port of etcd's API, for gRPC and HTTP. It is open only while etcd.enabled is set and"
              + " the member can serve.");

  public static final Setting<List<String>> HTTP_ALLOWED_HOSTS =
      GROUP.constant(
          "listen.http_allowed_hosts",
          SettingTypes.HOSTS,
          List.of(),
          "The host names, besides advertise_host and localhost, by which browsers and proxies"
              + " address the HTTP port, such as the name of an ingress. The list protects against"
              + " DNS rebinding.");

  static final Setting<Integer> MAX_CONNECTIONS =
      GROUP.constant(
          "listen.max_connections",
          integer(1, 1_000_000),
          DEFAULT_CONNECTIONS.total(),
          "The maximum number of client connections to the gRPC and etcd ports together, and to the"
              + " HTTP port. A connection to the latter does not count while it serves a watch or"
              + " waits for a lock. A small heap or limit on open files lowers the maximum.");

  static final Setting<Integer> MAX_CONNECTIONS_PER_CLIENT =
      GROUP.constant(
          "listen.max_connections_per_client",
          integer(1, 1_000_000),
          DEFAULT_CONNECTIONS.perClient(),
          "The maximum number of those connections from one IP address. Requests for"
              + " data on further connections are rejected with OVERLOADED.");

  static final Setting<String> ADVERTISE_HOST =
      GROUP.byRoleOrMirror(
          "advertise_host",
          SettingTypes.HOST,
          SettingDefault.Derived.sameAs(LISTEN_HOST),
          new SettingDefault.Derived<>(
              List.of(LISTEN_HOST, ReplicationSettings.PRIMARY_ADDRESS, MirrorSettings.UPSTREAMS),
              LISTEN_HOST.name(),
              settings ->
                  HostNames.advertisedHost(settings.get(LISTEN_HOST), firstContact(settings))),
          "The host name or IP address at which clients and other nodes reach this node.");

  private NetworkSettings() {}

  private static Setting<Integer> port(String name, int offset, String description) {
    return GROUP.declare(
        "listen." + name + "_port",
        SettingTypes.PORT,
        new SettingDefault.Derived<>(
            List.of(BASE_PORT),
            BASE_PORT.name() + " + " + offset,
            settings -> settings.get(BASE_PORT) + offset),
        description);
  }

  /** Returns the address through which a replica or a mirror first contacts its cluster. */
  private static Optional<Address> firstContact(ResolvedSettings settings) {
    return settings
        .get(ReplicationSettings.PRIMARY_ADDRESS)
        .or(() -> settings.get(MirrorSettings.UPSTREAMS).stream().findFirst());
  }
}
