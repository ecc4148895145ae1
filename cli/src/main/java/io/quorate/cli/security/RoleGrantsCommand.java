package io.quorate.cli.security;

import io.quorate.client.Auth;
import io.quorate.client.Bytes;
import io.quorate.client.Grant;
import io.quorate.client.Permission;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The base class of {@code auth role grant} and {@code auth role revoke}, which take the same
 * arguments.
 */
abstract class RoleGrantsCommand extends RoleChangeCommand {
  @Parameters(
      index = "1",
      paramLabel = "PERMISSIONS",
      description =
          "Comma-separated list of read, write and admin. Write does not include read; admin"
              + " includes both.")
  private String permissions = "";

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "Selects the keys that start with this prefix. May be repeated.")
  private List<String> prefixes = new ArrayList<>();

  @Option(names = "--key-hex", description = "Reads --prefix as hexadecimal.")
  private boolean hex;

  @Option(names = "--all-keys", description = "Selects all keys.")
  private boolean allKeys;

  @Option(
      names = "--collection",
      paramLabel = "NAME",
      description = "Selects a collection. A trailing * matches any suffix. May be repeated.")
  private List<String> collections = new ArrayList<>();

  @Option(
      names = "--cluster",
      description =
          "Selects the cluster itself: read allows status and metrics, and admin allows"
              + " everything.")
  private boolean cluster;

  abstract String change(Auth auth, List<Grant> grants);

  @Override
  String change(Auth auth) {
    var grants = new ArrayList<Grant>();
    for (var name : permissions.split(",", -1)) {
      var permission = permission(name);
      if (allKeys) grants.add(Grant.keys(permission, ""));
      for (var prefix : prefixes) grants.add(new Grant.Keys(permission, decode(prefix)));
      for (var collection : collections) grants.add(Grant.collection(permission, collection));
      if (cluster && permission == Permission.WRITE) {
        throw usage("write does not apply to --cluster; use read or admin");
      }
      if (cluster) grants.add(Grant.cluster(permission));
    }
    if (grants.isEmpty()) throw usage("specify --prefix, --all-keys, --collection or --cluster");
    return change(auth, grants.stream().distinct().toList());
  }

  /** Rejects a prefix that looks like a pattern, because it would not match the intended keys. */
  final void rejectWildcards() {
    for (var prefix : prefixes) {
      int wildcard = prefix.indexOf('*');
      if (wildcard >= 0) {
        throw usage(
            "* is not a wildcard in --prefix '%s'; use %s, or --key-hex if the keys contain a literal *"
                .formatted(
                    prefix,
                    wildcard == 0
                        ? "--all-keys"
                        : "--prefix '" + prefix.substring(0, wildcard) + "'"));
      }
    }
  }

  private Permission permission(String name) {
    try {
      return Permission.valueOf(name.toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw usage("unknown permission '" + name + "'; expected read, write or admin");
    }
  }

  private Bytes decode(String prefix) {
    try {
      return hex ? Bytes.of(HexFormat.of().parseHex(prefix)) : Bytes.utf8(prefix);
    } catch (IllegalArgumentException e) {
      throw usage("'" + prefix + "' is not valid hexadecimal; use two digits per byte");
    }
  }
}
