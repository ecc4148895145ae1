/**
 * Configures a Quorate client from the {@code quorate.*} properties of a Spring Boot application.
 */
@NullMarked
package io.quorate.spring.boot;

import org.jspecify.annotations.NullMarked;
