package io.quorate.cli.security;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.client.Auth;
import io.quorate.client.AuthUser;
import io.quorate.client.QuorateClient;
import io.quorate.client.UserLimits;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.server.http.v1.AuthRoutes.AccessPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "user",
    description = "Manages users, their roles and their limits.",
    subcommands = {
      UserCommand.UserCreateCommand.class,
      UserCommand.UserDeleteCommand.class,
      UserCommand.UserListCommand.class,
      UserCommand.UserGrantCommand.class,
      UserCommand.UserRevokeCommand.class,
      UserCommand.UserLimitCommand.class
    })
final class UserCommand extends CommandGroup {

  @Command(
      name = "create",
      description = {
        "Creates a user.",
        "The user authenticates with a token (`quorate auth token create`), or with a certificate"
            + " whose common name is the name of the user (`quorate certs create --client`)."
      },
      footer = {"", "Example:", "  quorate auth user create orders --role app"})
  static final class UserCreateCommand extends UserChangeCommand {
    @Option(
        names = "--role",
        split = ",",
        paramLabel = "ROLE",
        description = "Gives the user an existing role. May be repeated.")
    private List<String> roles = new ArrayList<>();

    @Override
    String change(Auth auth) {
      auth.createUser(user, roles);
      return "Created user %1$s. Any valid certificate with the common name %1$s authenticates as this user, even one that was issued to a deleted user."
          .formatted(user);
    }
  }

  @Command(
      name = "delete",
      description = {
        "Deletes a user and revokes the user's tokens.",
        "The user's certificates are rejected only as long as no user has that name."
      },
      footer = {"", "Example:", "  quorate auth user delete orders"})
  static final class UserDeleteCommand extends UserChangeCommand {
    @Override
    String change(Auth auth) {
      auth.deleteUser(user);
      return "Deleted user %s. Its certificates would work again if you created a user with the same name before they expire."
          .formatted(user);
    }
  }

  @Command(
      name = "list",
      description = "Lists the users with their roles and limits.",
      footer = {"", "Example:", "  quorate auth user list -o json"})
  static final class UserListCommand extends ClientCommand {

    @Override
    protected int run(QuorateClient client) {
      var users = client.admin().auth().policy().users();
      if (output().json()) {
        output().response(Map.of("users", AccessPolicy.of(lastReply(AuthPolicy.class)).users()));
      } else {
        var table = new Table("USER", "ROLES", "REQUESTS/S", "STREAMS");
        for (var user : users) {
          table.row(
              user.name(),
              user.roles().isEmpty() ? "-" : String.join(",", user.roles()),
              limit(user.limits().requestsPerSecond()),
              limit(user.limits().maxStreams()));
        }
        output().text(table.toString());
      }
      return ExitCode.OK;
    }
  }

  /**
   * The base class of {@code auth user grant} and {@code auth user revoke}, which take the same
   * arguments.
   */
  abstract static class UserRoleCommand extends UserChangeCommand {
    @Parameters(index = "1", paramLabel = "ROLE", description = "Name of the role.")
    String role = "";
  }

  @Command(
      name = "grant",
      description = "Gives a role to a user.",
      footer = {"", "Example:", "  quorate auth user grant orders app"})
  static final class UserGrantCommand extends UserRoleCommand {
    @Override
    String change(Auth auth) {
      auth.grantRole(user, role);
      return "Granted role %s to user %s.".formatted(role, user);
    }
  }

  @Command(
      name = "revoke",
      description = "Removes a role from a user.",
      footer = {"", "Example:", "  quorate auth user revoke orders app"})
  static final class UserRevokeCommand extends UserRoleCommand {
    @Override
    String change(Auth auth) {
      auth.revokeRole(user, role);
      return "Revoked role %s from user %s.".formatted(role, user);
    }
  }

  @Command(
      name = "limit",
      description = {
        "Sets the limits that each node applies to a user.",
        "A limit that is not specified stays as it is. 0 selects the node's default."
      },
      footer = {
        "",
        "Example:",
        "  quorate auth user limit orders --requests-per-second 500 --max-streams 100"
      })
  static final class UserLimitCommand extends UserChangeCommand {
    @Option(
        names = "--requests-per-second",
        paramLabel = "N",
        description = "Maximum sustained request rate.")
    private @Nullable Integer rate;

    @Option(
        names = "--max-streams",
        paramLabel = "N",
        description = "Maximum number of concurrent streams, calls and HTTP requests.")
    private @Nullable Integer streams;

    @Override
    String change(Auth auth) {
      if (rate == null && streams == null) {
        throw usage("specify --requests-per-second, --max-streams or both");
      }
      var current =
          auth.policy().users().stream()
              .filter(each -> each.name().equals(user))
              .map(AuthUser::limits)
              .findFirst()
              .orElse(UserLimits.DEFAULT);
      var limits =
          current
              .withRequestsPerSecond(rate == null ? current.requestsPerSecond() : rate)
              .withMaxStreams(streams == null ? current.maxStreams() : streams);
      auth.setLimits(user, limits);
      return "Set the limits of user %s: requests per second %s, streams %s."
          .formatted(user, limit(limits.requestsPerSecond()), limit(limits.maxStreams()));
    }
  }

  private static String limit(int value) {
    return value == 0 ? "default" : Integer.toString(value);
  }

  /** The base class of the commands that change one user, which is their first argument. */
  abstract static class UserChangeCommand extends AuthChangeCommand {
    @Parameters(index = "0", paramLabel = "USER", description = "Name of the user.")
    String user = "";
  }
}
