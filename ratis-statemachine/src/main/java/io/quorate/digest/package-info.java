/**
 * The digest of the state machine's data. Keys are divided into 256 buckets, and each bucket's sum
 * of record hashes is updated with every log entry. Nodes that applied the same entries have the
 * same digest root. If the roots differ, the buckets narrow down the affected keys. {@link
 * io.quorate.digest.DigestVerification} recomputes the digest from the stored records.
 */
@NullMarked
package io.quorate.digest;

import org.jspecify.annotations.NullMarked;
