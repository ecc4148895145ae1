/**
 * Leases, which give keys a time to live. Expiry is evaluated against the cluster time of the log
 * entry being applied. Once a lease's deadline has passed, every operation treats the lease as
 * expired. A separate log command then removes the lease and its keys, deleting a bounded number of
 * keys per entry.
 */
@NullMarked
package io.quorate.lease;

import org.jspecify.annotations.NullMarked;
