/** Tests of documents and search. */
@NullMarked
package io.quorate.e2e.documents;

import org.jspecify.annotations.NullMarked;
