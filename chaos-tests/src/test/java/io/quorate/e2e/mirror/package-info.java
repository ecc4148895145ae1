/** Tests of mirrors and file-based replicas. */
@NullMarked
package io.quorate.e2e.mirror;

import org.jspecify.annotations.NullMarked;
