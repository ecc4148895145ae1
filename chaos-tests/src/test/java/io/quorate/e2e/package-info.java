/**
 * End-to-end tests, in one package per feature. A {@code *Test} class runs embedded nodes in the
 * test JVM, and a {@code *IT} class runs real processes. Tests whose subject is a fault are in
 * {@link io.quorate.chaos}.
 */
@NullMarked
package io.quorate.e2e;

import org.jspecify.annotations.NullMarked;
