/**
 * TLS configuration, authentication, authorization and the audit log. The transports turn a
 * connection into {@link io.quorate.server.api.Credentials} with {@link
 * io.quorate.server.security.TransportSecurity}. See design record 045.
 */
@NullMarked
package io.quorate.server.security;

import org.jspecify.annotations.NullMarked;
