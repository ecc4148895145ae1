package io.quorate.cli.security;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.client.Auth;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
import io.quorate.proto.v1.WhoAmIReply;
import io.quorate.server.http.v1.AuthRoutes.CallerIdentity;
import picocli.CommandLine.Command;

@Command(
    name = "auth",
    description = "Manages access control: users, roles and bearer tokens.",
    subcommands = {
      AuthCommand.AuthEnableCommand.class,
      AuthCommand.AuthDisableCommand.class,
      AuthCommand.AuthStatusCommand.class,
      AuthCommand.AuthWhoAmICommand.class,
      UserCommand.class,
      RoleCommand.class,
      TokenCommand.class
    })
public final class AuthCommand extends CommandGroup {

  @Command(
      name = "enable",
      description = {
        "Turns access control on for the whole cluster.",
        "The nodes must have tls.mode: require, and the caller must be authenticated as an"
            + " administrator."
      },
      footer = {
        "",
        "Example:",
        "  quorate auth enable --cacert certs/ca.pem --tls-cert certs/admin.pem --tls-key"
            + " certs/admin-key.pem"
      })
  static final class AuthEnableCommand extends AuthChangeCommand {

    @Override
    String change(Auth auth) {
      auth.enable();
      return "Access control is enabled.";
    }
  }

  @Command(
      name = "disable",
      description = {
        "Turns access control off. Users, roles and tokens are kept.",
        "Refused if the responding node or the leader has auth.required: true."
      },
      footer = {"", "Example:", "  quorate auth disable"})
  static final class AuthDisableCommand extends AuthChangeCommand {

    @Override
    String change(Auth auth) {
      auth.disable();
      return "Access control is disabled.";
    }
  }

  @Command(
      name = "status",
      description =
          "Shows whether access control is enabled and enforced, and counts users, roles and"
              + " tokens.",
      footer = {"", "Example:", "  quorate auth status"})
  static final class AuthStatusCommand extends ClientCommand {

    @Override
    protected int run(QuorateClient client) {
      var auth = client.admin().auth();
      var policy = auth.policy();
      var enforced = policy.enabled() || auth.whoAmI().enforced();
      if (output().json()) {
        output()
            .document(
                Json.fields()
                    .add("enabled", policy.enabled())
                    .add("enforced", enforced)
                    .add("users", policy.users().size())
                    .add("roles", policy.roles().size())
                    .add("tokens", policy.tokens().size()));
      } else {
        var state =
            policy.enabled()
                ? "enabled"
                : enforced ? "enforced by auth.required on the responding node" : "disabled";
        output().line("Access control: " + state);
        output().line("Users:          " + policy.users().size());
        output().line("Roles:          " + policy.roles().size());
        output().line("Tokens:         " + policy.tokens().size());
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "whoami",
      description = "Shows the identity and permissions of the caller.",
      footer = {"", "Example:", "  quorate auth whoami --token-file app.token"})
  static final class AuthWhoAmICommand extends ClientCommand {

    @Override
    protected int run(QuorateClient client) {
      var caller = client.admin().auth().whoAmI();
      if (output().json()) {
        output().response(CallerIdentity.of(lastReply(WhoAmIReply.class)));
      } else {
        output().line("Name:      " + orNone(caller.name()));
        output().line("Method:    " + caller.method());
        output().line("Roles:     " + orNone(String.join(", ", caller.roles())));
        output().line("Grants:    " + orNone(GrantFormat.text(caller.grants())));
        output().line("Enforced:  " + (caller.enforced() ? "yes" : "no; all requests are allowed"));
      }
      return ExitCode.OK;
    }

    private static String orNone(String text) {
      return text.isEmpty() ? "none" : text;
    }
  }
}
