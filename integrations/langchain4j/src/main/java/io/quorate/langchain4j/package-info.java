/** Stores LangChain4j embeddings in a Quorate collection. */
@NullMarked
package io.quorate.langchain4j;

import org.jspecify.annotations.NullMarked;
