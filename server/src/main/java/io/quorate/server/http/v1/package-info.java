/** The endpoints under {@code /v1}, with the records that define their JSON. */
@NullMarked
package io.quorate.server.http.v1;

import org.jspecify.annotations.NullMarked;
