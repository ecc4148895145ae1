/**
 * TLS configuration, authentication, authorization and the audit log. The transports turn a
 * connection into {@link io.quorate.server.api.Credentials} with {@link
 * io.quorate.server.security.TransportSecurity}. See docs/development/design/security.md.
 */
@NullMarked
package io.quorate.server.security;

import org.jspecify.annotations.NullMarked;
