/**
 * Configures the log of a standalone server, and keeps its recent events for debug bundles.
 *
 * <p>Only {@link io.quorate.server.logging.ServerLogging} uses Logback. An embedded node never
 * loads that class, because its application chooses the logging backend.
 *
 * <p>A message that includes a key, a value or a part of a document must put it in double quotes,
 * so that {@link io.quorate.server.logging.Redactor} removes it from debug bundles.
 */
@NullMarked
package io.quorate.server.logging;

import org.jspecify.annotations.NullMarked;
