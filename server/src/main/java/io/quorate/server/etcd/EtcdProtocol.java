package io.quorate.server.etcd;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import com.google.rpc.Code;
import io.quorate.etcd.proto.CampaignRequest;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.lock.LockRequest;
import io.quorate.server.rpc.RpcException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The methods of etcd's protocol: their names, their access rules and their replacements. */
final class EtcdProtocol {
  /** Patch releases have the same protocol, but kubeadm 1.34 rejects those before 3.5.24. */
  static final String VERSION = "3.5.30";

  static final Map<String, MethodDescriptor> METHODS =
      Stream.of(
              RangeRequest.getDescriptor(),
              LockRequest.getDescriptor(),
              CampaignRequest.getDescriptor())
          .flatMap(type -> type.getFile().getServices().stream())
          .flatMap(service -> service.getMethods().stream())
          .collect(Collectors.toUnmodifiableMap(MethodDescriptor::getName, method -> method));

  /** The methods that need no credentials. Patroni lists the members before it authenticates. */
  static final Set<String> PUBLIC = Set.of("Authenticate", "MemberList");

  static final Set<String> URGENT = Set.of("LeaseGrant", "LeaseKeepAlive");

  static final Set<String> READ_ONLY =
      Set.of(
          "Range",
          "Watch",
          "LeaseTimeToLive",
          "LeaseLeases",
          "Leader",
          "Observe",
          "MemberList",
          "Status",
          "Alarm",
          "Authenticate",
          "AuthStatus");

  private EtcdProtocol() {}

  /** Returns a method's full gRPC name, and all its paths on the gateway. */
  static List<String> addresses(MethodDescriptor method) {
    String name = method.getName();
    String usual =
        (method.getService().getName()
                + "/"
                + name.replaceFirst("^(Lease|Auth)(?=[A-Z])", "")
                    .replaceFirst("^(Member|User|Role)([A-Z][a-z]+).*", "$1/$2"))
            .toLowerCase(Locale.ROOT);
    List<String> paths =
        switch (name) {
          case "Watch" -> List.of("watch");
          case "Compact" -> List.of("kv/compaction");
          case "MoveLeader" -> List.of("maintenance/transfer-leadership");
          case "UserChangePassword" -> List.of("auth/user/changepw");
          case "LeaseRevoke", "LeaseTimeToLive", "LeaseLeases" -> List.of(usual, "kv/" + usual);
          default -> List.of(usual);
        };
    List<String> all = new ArrayList<>(List.of(method.getService().getFullName() + "/" + name));
    paths.forEach(
        path -> all.addAll(List.of("/v3/" + path, "/v3beta/" + path, "/v3alpha/" + path)));
    return all;
  }

  /** Returns the error for a method that is not served. */
  static RpcException refusal(String name) {
    String advice =
        switch (name) {
          case "MemberAdd" -> "use `quorate node add`";
          case "MemberRemove" -> "use `quorate node remove`";
          case "MemberPromote" -> "use `quorate node promote`";
          case "MemberUpdate" -> "restart the node at its new address, and check `quorate status`";
          case "MoveLeader" -> "use `quorate leader step-down --to NODE`";
          case "Snapshot" -> "use `quorate backup create`";
          case "Hash", "HashKV" -> "use `quorate scrub`";
          case "Downgrade" -> "use `quorate backup restore` with a backup of the older version";
          case "AuthEnable" -> "use `quorate auth enable`";
          case "AuthDisable" -> "use `quorate auth disable`";
          case "UserAdd" -> "use `quorate auth user create`";
          case "UserGet", "UserList" -> "use `quorate auth user list`";
          case "UserDelete" -> "use `quorate auth user delete`";
          case "UserChangePassword" ->
              "use a token from `quorate auth token create` as the password";
          case "UserGrantRole" -> "use `quorate auth user grant`";
          case "UserRevokeRole" -> "use `quorate auth user revoke`";
          case "RoleAdd" -> "use `quorate auth role create`";
          case "RoleGet", "RoleList" -> "use `quorate auth role list`";
          case "RoleDelete" -> "use `quorate auth role delete`";
          case "RoleGrantPermission" -> "use `quorate auth role grant`";
          case "RoleRevokePermission" -> "use `quorate auth role revoke`";
          default -> "see `quorate --help`";
        };
    return EtcdError.unsupported(name + " is not supported; " + advice);
  }

  /** Rejects the options of a newer protocol, which would otherwise be ignored silently. */
  static void requireKnownFields(Message message) {
    if (message.getUnknownFields().getSerializedSize() > 0) {
      throw unknown(
          "field "
              + Collections.min(message.getUnknownFields().asMap().keySet())
              + " of "
              + message.getDescriptorForType().getName());
    }
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.getType() == FieldDescriptor.Type.ENUM
          || (field.getType() == FieldDescriptor.Type.MESSAGE
              && (field.isRepeated() || message.hasField(field)))) {
        requireKnown(message.getField(field));
      }
    }
  }

  private static void requireKnown(Object value) {
    switch (value) {
      case Message message -> requireKnownFields(message);
      case List<?> list -> list.forEach(EtcdProtocol::requireKnown);
      case EnumValueDescriptor constant when constant.getIndex() < 0 ->
          throw unknown("value " + constant.getNumber() + " of " + constant.getType().getName());
      default -> {}
    }
  }

  private static RpcException unknown(String option) {
    return new RpcException(
        Code.INVALID_ARGUMENT,
        "quorate: " + option + " is not part of etcd " + VERSION + "'s protocol");
  }
}
