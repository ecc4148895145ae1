/**
 * End-to-end tests, in one package per feature. Tests whose subject is a fault are in {@link
 * io.quorate.chaos}.
 */
@NullMarked
package io.quorate.e2e;

import org.jspecify.annotations.NullMarked;
