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
import io.quorate.server.api.Deadline;
import io.quorate.server.api.Principal;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.config.TlsMode;
import io.quorate.server.request.write.WriteService;
import io.quorate.server.security.CommandText;
import io.quorate.server.security.TransportSecurity;
import io.quorate.server.storage.state.StateAccess;
import java.util.Locale;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Applies changes to the access control policy. Thread-safe; the methods may block.
 *
 * @param required the node's {@code auth.required} setting
 */
public record AuthAdmin(
    StateAccess state, WriteService writes, TransportSecurity security, boolean required) {
  /** Returns a policy in the form in which clients may see it. */
  public static AuthPolicy withoutHashes(AuthPolicy policy) {
    AuthPolicy.Builder result = policy.toBuilder();
    result.getTokensBuilderList().forEach(AuthToken.Builder::clearHash);
    return result.build();
  }

  /** Rejects a change that is invalid, or that this node's settings do not allow. */
  public void check(AuthChange change, RequestContext call) {
    try {
      var _ = new Command.ChangeAuth(change);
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
  }

  /** Returns the CLI command that repeats a change. */
  public static String commandOf(AuthChange change) {
    return switch (change.getKindCase()) {
      case DELETE_USER -> CommandText.of("auth", "user", "delete", change.getDeleteUser());
      case REVOKE_TOKEN -> CommandText.of("auth", "token", "revoke", change.getRevokeToken());
      default -> CommandText.UNKNOWN;
    };
  }

  /** Applies a change on the leader, and returns once a majority has stored it. */
  public ChangePolicyReply propose(AuthChange change, RequestContext call) {
    if (change.hasCreateUser()) {
      checkNotANode(change.getCreateUser().getName());
    }
    Deadline deadline = call.deadline();
    // The proposal fails at the deadline with a precise outcome, so wait a little longer for it.
    long index =
        BlockingWaits.result(
            writes.changeAuth(new Command.ChangeAuth(change), call.caller().principal(), deadline),
            Deadline.after(deadline.remaining().plusSeconds(1)),
            Outcome.UNKNOWN,
            "the policy change");
    return ChangePolicyReply.newBuilder().setIndex(index).build();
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

  /** Waits until this node enforces the change that was committed at an index. */
  public void awaitApplied(long index, RequestContext call) {
    try {
      state
          .awaitApplied(index)
          .orTimeout(call.deadline().remaining().toNanos(), TimeUnit.NANOSECONDS)
          .join();
    } catch (CompletionException | CancellationException e) {
      throw RequestException.timeout(
          Outcome.APPLIED,
          "the change was committed at index %d, but this node has not applied it yet and still enforces the previous policy"
              .formatted(index));
    }
  }
}
