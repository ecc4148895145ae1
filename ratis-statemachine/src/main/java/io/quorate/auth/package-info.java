/**
 * The replicated access control policy: users, roles and tokens. This package stores and changes
 * the policy, and the server enforces it.
 *
 * <p>The whole policy is one record of bounded size, because it changes rarely and every node keeps
 * all of it in memory. Changes are not recorded in the change log, which clients can read.
 */
@NullMarked
package io.quorate.auth;

import org.jspecify.annotations.NullMarked;
