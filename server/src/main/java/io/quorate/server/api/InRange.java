package io.quorate.server.api;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares the inclusive range of an integer in an HTTP request, or of an integer or a duration on
 * the command line. The bounds of a duration are in milliseconds. The value is checked as it is
 * parsed. An integer without this annotation may be from 0 to the maximum of its type.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.FIELD, ElementType.PARAMETER, ElementType.RECORD_COMPONENT})
public @interface InRange {
  long min() default 1;

  /** Returns the maximum, which the type of the field may lower. */
  long max() default Long.MAX_VALUE;
}
