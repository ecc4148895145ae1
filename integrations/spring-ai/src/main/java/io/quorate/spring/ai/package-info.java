/** Stores Spring AI documents in a Quorate collection. */
@NullMarked
package io.quorate.spring.ai;

import org.jspecify.annotations.NullMarked;
