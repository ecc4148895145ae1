/** Tests of the Python client and of protocol compatibility. */
@NullMarked
package io.quorate.e2e.clients;

import org.jspecify.annotations.NullMarked;
