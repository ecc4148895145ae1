/** Tests of the etcd API. */
@NullMarked
package io.quorate.e2e.etcd;

import org.jspecify.annotations.NullMarked;
