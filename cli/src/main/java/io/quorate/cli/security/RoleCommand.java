package io.quorate.cli.security;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.client.Auth;
import io.quorate.client.AuthUser;
import io.quorate.client.Grant;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.server.http.v1.AuthRoutes.AccessPolicy;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

@Command(
    name = "role",
    description = "Manages roles, which are named sets of permissions.",
    subcommands = {
      RoleCommand.RoleCreateCommand.class,
      RoleCommand.RoleDeleteCommand.class,
      RoleCommand.RoleListCommand.class,
      RoleCommand.RoleGrantCommand.class,
      RoleCommand.RoleRevokeCommand.class
    })
final class RoleCommand extends CommandGroup {

  @Command(
      name = "create",
      description = "Creates a role without permissions.",
      footer = {"", "Example:", "  quorate auth role create app"})
  static final class RoleCreateCommand extends RoleChangeCommand {
    @Override
    String change(Auth auth) {
      auth.createRole(role, List.of());
      return "Created role " + role + ".";
    }
  }

  @Command(
      name = "delete",
      description = "Deletes a role and removes it from all users.",
      footer = {"", "Example:", "  quorate auth role delete app"})
  static final class RoleDeleteCommand extends RoleChangeCommand {
    @Override
    String change(Auth auth) {
      var users =
          auth.policy().users().stream()
              .filter(user -> user.roles().contains(role))
              .map(AuthUser::name)
              .toList();
      auth.deleteRole(role);
      var effect =
          users.isEmpty()
              ? "No user had it."
              : "It was removed from these users: " + String.join(", ", users) + ".";
      return "Deleted role " + role + ". " + effect;
    }
  }

  @Command(
      name = "list",
      description = "Lists the roles with their permissions.",
      footer = {"", "Example:", "  quorate auth role list"})
  static final class RoleListCommand extends ClientCommand {

    @Override
    protected int run(QuorateClient client) {
      var roles = client.admin().auth().policy().roles();
      if (output().json()) {
        output().response(Map.of("roles", AccessPolicy.of(lastReply(AuthPolicy.class)).roles()));
      } else {
        var table = new Table("ROLE", "PERMISSION", "RESOURCE");
        for (var role : roles) {
          if (role.grants().isEmpty()) table.row(role.name(), "-", "-");
          for (var grant : role.grants()) {
            table.row(role.name(), GrantFormat.permission(grant), GrantFormat.resource(grant));
          }
        }
        output().text(table.toString());
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "grant",
      description = "Adds permissions on keys, collections or the cluster to a role.",
      footer = {
        "",
        "Examples:",
        "  quorate auth role grant app read,write --prefix app/",
        "  quorate auth role grant app read --collection 'docs*'",
        "  quorate auth role grant monitoring read --cluster"
      })
  static final class RoleGrantCommand extends RoleGrantsCommand {
    @Override
    String change(Auth auth, List<Grant> grants) {
      rejectWildcards();
      auth.addGrants(role, grants);
      return "Granted to role %s: %s.".formatted(role, GrantFormat.text(grants));
    }
  }

  @Command(
      name = "revoke",
      description =
          "Removes permissions from a role. Each must be specified exactly as it was granted.",
      footer = {"", "Example:", "  quorate auth role revoke app write --prefix app/"})
  static final class RoleRevokeCommand extends RoleGrantsCommand {
    @Override
    String change(Auth auth, List<Grant> grants) {
      auth.removeGrants(role, grants);
      return "Revoked from role %s: %s.".formatted(role, GrantFormat.text(grants));
    }
  }
}
