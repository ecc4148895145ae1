package io.quorate.cli;

import io.quorate.client.TlsOptions;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The TLS options and credentials with which a command connects to nodes.
 *
 * @param tls empty for plaintext connections
 * @param tokenFile the file with a bearer token; present only with TLS
 */
public record ConnectionSecurity(Optional<TlsOptions> tls, Optional<Path> tokenFile) {}
