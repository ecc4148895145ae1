package io.quorate.client;

import java.time.Duration;
import java.util.List;

/**
 * Manages users, roles and tokens. Obtain an instance from {@link Admin#auth()}, whose timeout it
 * uses. All methods except {@link #whoAmI} need {@link Permission#ADMIN} on the cluster.
 *
 * <p>Instances are immutable and thread-safe, and their methods block, and throw {@link
 * QuorateException} if they fail or time out. A change returns once a majority has stored it, and
 * each node enforces it as soon as that node has applied it. A change is retried only if the
 * previous attempt had no effect; after an {@link Outcome#UNKNOWN} outcome, check {@link #policy}
 * before retrying. A change is rejected if it would remove the last administrator or the caller's
 * own admin permission.
 *
 * <pre>{@code
 * Auth auth = client.admin().auth();
 * auth.createRole(
 *     "orders",
 *     List.of(Grant.keys(Permission.READ, "orders/"), Grant.keys(Permission.WRITE, "orders/")));
 * auth.createUser("shop", List.of("orders"));
 * String token = auth.createToken("shop", Duration.ofDays(90), "web shop").secret();
 * }</pre>
 */
public interface Auth {
  /**
   * Returns this client's identity and permissions.
   *
   * @return the identity, as the responding node sees it
   */
  CallerIdentity whoAmI();

  /**
   * Returns all users, roles and tokens. The read is linearizable.
   *
   * @return the policy, which contains no secrets
   */
  AuthPolicy policy();

  /**
   * Turns access control on. The nodes must have {@code tls.mode: require}, and this client must be
   * authenticated as an administrator.
   */
  void enable();

  /**
   * Turns access control off. Users, roles and tokens are kept.
   *
   * @throws UnsafeOperationException if the responding node or the leader has {@code auth.required}
   */
  void disable();

  /**
   * Creates a user, who can authenticate with a token, or with a client certificate whose common
   * name is the user's name.
   *
   * @param user the name: 1 to 64 letters, digits, periods, underscores, hyphens, at signs and
   *     colons, without the prefix {@code node:} or {@code mirror:}
   * @param roles the names of at most 100 existing roles
   * @throws PreconditionFailedException if the user exists
   */
  void createUser(String user, List<String> roles);

  /**
   * Deletes a user, and revokes the user's tokens.
   *
   * @throws NotFoundException if the user does not exist
   */
  void deleteUser(String user);

  /**
   * Gives a role to a user.
   *
   * @throws NotFoundException if the user or the role does not exist
   */
  void grantRole(String user, String role);

  /**
   * Takes a role from a user.
   *
   * @throws NotFoundException if the user does not exist
   */
  void revokeRole(String user, String role);

  /**
   * Replaces a user's limits.
   *
   * @param limits the limits that each node applies
   * @throws NotFoundException if the user does not exist
   */
  void setLimits(String user, UserLimits limits);

  /**
   * Creates a role.
   *
   * @param role the name: 1 to 64 letters, digits, periods, underscores, hyphens and at signs
   * @param grants at most 1,000 grants
   * @throws PreconditionFailedException if the role exists
   */
  void createRole(String role, List<Grant> grants);

  /**
   * Deletes a role, and takes it from all users.
   *
   * @throws NotFoundException if the role does not exist
   */
  void deleteRole(String role);

  /**
   * Adds grants to a role.
   *
   * @throws NotFoundException if the role does not exist
   */
  void addGrants(String role, List<Grant> grants);

  /**
   * Removes grants from a role. Removes nothing if the role lacks one of them.
   *
   * @param grants the grants to remove, exactly as they were added
   * @throws NotFoundException if the role does not exist
   */
  void removeGrants(String role, List<Grant> grants);

  /**
   * Creates a token that never expires. The token is generated in this process, and only its hash
   * is sent.
   *
   * @param description the token's purpose, at most 200 characters
   * @return the token, whose secret cannot be retrieved again
   * @throws NotFoundException if the user does not exist
   */
  IssuedToken createToken(String user, String description);

  /**
   * Creates a token that expires. The token is generated in this process, and only its hash is
   * sent.
   *
   * @param ttl the token's lifetime, measured from the current time on this machine; must be
   *     positive
   * @param description the token's purpose, at most 200 characters
   * @return the token, whose secret cannot be retrieved again
   * @throws IllegalArgumentException if the lifetime is under 1 millisecond, or over 100 years
   * @throws NotFoundException if the user does not exist
   */
  IssuedToken createToken(String user, Duration ttl, String description);

  /**
   * Revokes a token. Nodes close the streams that were opened with it.
   *
   * @param id the token's public ID, 16 hexadecimal digits
   * @throws IllegalArgumentException if the ID is malformed
   * @throws NotFoundException if the token does not exist
   */
  void revokeToken(String id);
}
