/** Resolves the aliases of collections in client requests. */
@NullMarked
package io.quorate.server.request.alias;

import org.jspecify.annotations.NullMarked;
