/**
 * Reads, checks and issues the certificates, keys and tokens that nodes and clients use. The
 * package does not depend on Netty or Jetty; each transport builds its own TLS context from these
 * immutable objects.
 */
@NullMarked
package io.quorate.tls;

import org.jspecify.annotations.NullMarked;
