/**
 * The settings that apply to the whole cluster. The leader publishes its values through the log,
 * and each node warns about configured values that are not in effect.
 */
@NullMarked
package io.quorate.server.cluster.settings;

import org.jspecify.annotations.NullMarked;
