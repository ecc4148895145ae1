/**
 * Decides whether a node serves a call. gRPC, HTTP and etcd's API describe each method with a
 * {@link CallType}, and pass each call to {@link Admission}. See
 * docs/development/design/isolation.md.
 */
@NullMarked
package io.quorate.server.admission;

import org.jspecify.annotations.NullMarked;
