/**
 * The commands that manage a local cluster through {@link io.quorate.harness.local.LocalCluster}:
 * {@code up}, {@code down}, {@code kill}, {@code pause}, {@code resume}, {@code start} and {@code
 * restart}.
 */
@NullMarked
package io.quorate.cli.local;

import org.jspecify.annotations.NullMarked;
