package io.quorate.server.cluster.admin;

import io.quorate.auth.AuthTable;
import io.quorate.command.Command;
import io.quorate.command.InvalidCommandException;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.AuthToken;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.AuthApi;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.Principal;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.config.TlsMode;
import io.quorate.server.raft.Replicator;
import io.quorate.server.request.read.ReadService;
import io.quorate.server.request.write.WriteService;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.CommandText;
import io.quorate.server.security.TransportSecurity;
import io.quorate.server.storage.state.StateAccess;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Reads the access control policy, and applies changes to it through the leader. */
public final class AuthAdmin implements AuthApi {
  private final LeaderForwarder forwarder;
  private final StateAccess state;
  private final ReadService reads;
  private final WriteService writes;
  private final RemoteCall remote;
  private final TransportSecurity security;
  private final boolean required;

  /** Sends a change to the node at a gRPC address, on behalf of the caller. */
  public interface RemoteCall {
    CompletableFuture<ChangePolicyReply> change(
        String address, AuthChange change, RequestContext call);
  }

  /**
   * Creates the API.
   *
   * @param required the node's {@code auth.required} setting
   */
  public AuthAdmin(
      Replicator replicator,
      StateAccess state,
      ReadService reads,
      WriteService writes,
      RemoteCall remote,
      Authorizer authorizer,
      TransportSecurity security,
      boolean required) {
    this.forwarder = new LeaderForwarder(replicator, authorizer);
    this.state = state;
    this.reads = reads;
    this.writes = writes;
    this.remote = remote;
    this.security = security;
    this.required = required;
  }

  @Override
  public CompletableFuture<AuthPolicy> policy(RequestContext call) {
    return reads.authPolicy(call).thenApply(AuthAdmin::withoutHashes);
  }

  /** Returns a policy in the form in which clients may see it. */
  public static AuthPolicy withoutHashes(AuthPolicy policy) {
    AuthPolicy.Builder result = policy.toBuilder();
    result.getTokensBuilderList().forEach(AuthToken.Builder::clearHash);
    return result.build();
  }

  @Override
  public CompletableFuture<ChangePolicyReply> change(AuthChange change, RequestContext call) {
    Command.ChangeAuth command;
    try {
      command = new Command.ChangeAuth(change);
    } catch (InvalidCommandException e) {
      throw RequestException.invalid(String.valueOf(e.getMessage()));
    }
    if (change.getSetEnabled()) {
      checkCanEnable(call.caller().principal());
    } else if (change.hasSetEnabled() && required) {
      throw RequestException.refused(
          "access control cannot be disabled while auth.required is true; remove the setting from"
              + " all nodes and restart them first");
    }
    long index =
        forwarder.onLeader(
            call,
            commandOf(change),
            () -> propose(command, call.caller().principal(), call.deadline()),
            address ->
                remote
                    .change(address, command.change(), call)
                    .thenApply(ChangePolicyReply::getIndex));
    return awaitApplied(index, call);
  }

  private static String commandOf(AuthChange change) {
    return switch (change.getKindCase()) {
      case DELETE_USER -> CommandText.of("auth", "user", "delete", change.getDeleteUser());
      case REVOKE_TOKEN -> CommandText.of("auth", "token", "revoke", change.getRevokeToken());
      default -> CommandText.UNKNOWN;
    };
  }

  private long propose(Command.ChangeAuth command, Principal caller, Deadline deadline) {
    if (command.change().hasCreateUser()) {
      checkNotANode(command.change().getCreateUser().getName());
    }
    // The proposal fails at the deadline with a precise outcome, so wait a little longer for it.
    return BlockingWaits.result(
        writes.changeAuth(command, caller, deadline),
        Deadline.after(deadline.remaining().plusSeconds(1)),
        Outcome.UNKNOWN,
        "the policy change");
  }

  /** The engine cannot make this check, because it depends on the node's settings. */
  private void checkNotANode(String user) {
    try (StateView view = state.view()) {
      Stream<String> members = view.nodes().stream().map(Command.RegisterNode::name);
      if (Stream.concat(members, security.nodeNames()).anyMatch(user::equals)) {
        throw RequestException.refused(
            user + " is the name of a node; choose another name for the user");
      }
    }
  }

  /** Refuses to enable access control if it would be ineffective or would lock the caller out. */
  private void checkCanEnable(Principal caller) {
    if (security.mode() != TlsMode.REQUIRE) {
      throw RequestException.refused(
          "access control requires tls.mode: require, but this node has tls.mode: %s; switch all members to require first"
              .formatted(security.mode().name().toLowerCase(Locale.ROOT)));
    }
    try (StateView view = state.view()) {
      if (caller.node().isEmpty() && !AuthTable.isAdministrator(view.authPolicy(), caller.user())) {
        throw RequestException.refused(
            "enabling access control would lock you out; authenticate as a user who has the admin"
                + " permission on the cluster, such as \"admin\", or with a node certificate");
      }
    }
  }

  private CompletableFuture<ChangePolicyReply> awaitApplied(long index, RequestContext call) {
    return state
        .awaitApplied(index)
        .orTimeout(call.deadline().remaining().toNanos(), TimeUnit.NANOSECONDS)
        .handle(
            (_, failure) -> {
              if (failure != null) {
                throw RequestException.timeout(
                    Outcome.APPLIED,
                    "the change was committed at index %d, but this node has not applied it yet and still enforces the previous policy"
                        .formatted(index));
              }
              return ChangePolicyReply.newBuilder().setIndex(index).build();
            });
  }
}
