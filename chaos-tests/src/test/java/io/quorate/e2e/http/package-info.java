/** Tests of the HTTP API, directly and through a proxy. */
@NullMarked
package io.quorate.e2e.http;

import org.jspecify.annotations.NullMarked;
