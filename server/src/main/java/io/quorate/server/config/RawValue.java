package io.quorate.server.config;

/**
 * A value as somebody wrote it.
 *
 * @param name that stands there, which may be one of {@link GuideAliases}
 */
record RawValue(String name, String text, SettingSource source) {}
