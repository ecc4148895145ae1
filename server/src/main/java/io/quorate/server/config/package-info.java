/**
 * Loads and validates a node's configuration. Each setting is one constant in the class of its
 * feature, such as {@link io.quorate.server.config.WatchSettings}. {@link
 * io.quorate.server.config.NodeConfig#load} resolves each one from flags, the environment, the
 * settings saved at run time, the file and the defaults, in that order of precedence. It validates
 * each value and the constraints between values, and reports all problems together. A {@code
 * NodeConfig} is immutable.
 *
 * <p>To add a setting, declare its constant, read it with {@link
 * io.quorate.server.config.NodeConfig#get}, and regenerate the reference with {@code
 * ReferenceDocsTest}.
 *
 * <p>Each setting has one key, such as {@code node.data_dir}, for the file and {@code --set}. The
 * name of its environment variable, {@code QUORATE_NODE_DATA_DIR}, is derived from the key. {@link
 * io.quorate.server.config.CompatibilityAliases} adds the names used in other products' guides.
 * {@link io.quorate.server.config.ConfigExplainer} reports the source of each value and the
 * combined effect of the settings.
 */
@NullMarked
package io.quorate.server.config;

import org.jspecify.annotations.NullMarked;
