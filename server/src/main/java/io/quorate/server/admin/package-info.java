/**
 * The administrative calls, each of which is declared once in {@link
 * io.quorate.server.admin.AdminCallTable}. The gRPC server binds the entries, the HTTP routes refer
 * to them, and both run them with {@link io.quorate.server.admin.AdminCall#run}, which blocks.
 *
 * <p>A request that another member must serve is forwarded unchanged, with the client's identity in
 * gRPC metadata that is accepted only from a peer. A member that cannot serve a forwarded request
 * rejects it, so requests cannot loop during a leader change.
 */
@NullMarked
package io.quorate.server.admin;

import org.jspecify.annotations.NullMarked;
