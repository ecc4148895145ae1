/**
 * Benchmark adapter for RheaKV, the key-value store of SOFAJRaft. It uses RheaKV's example server
 * and the client's default settings.
 */
@NullMarked
package io.quorate.bench.rheakv;

import org.jspecify.annotations.NullMarked;
