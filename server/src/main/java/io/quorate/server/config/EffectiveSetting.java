package io.quorate.server.config;

/**
 * A setting with which a node was started.
 *
 * @param value the value as it would be written in the configuration file, except that the parts
 *     that may contain credentials are hidden
 * @param source the origin of the value, such as {@code node.yaml:3} or {@code default}
 */
public record EffectiveSetting(String key, String value, String source) {}
