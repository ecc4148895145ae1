/** Tests of TLS, authentication and access control. */
@NullMarked
package io.quorate.e2e.security;

import org.jspecify.annotations.NullMarked;
