package io.quorate.server.config;

/**
 * The unparsed value of a setting, with its source.
 *
 * @param name the setting name as the user wrote it, which may be one of the {@link
 *     CompatibilityAliases}
 */
record RawSettingValue(String name, String text, SettingSource source) {}
