/**
 * Computes vectors from text with the embedder of a collection. This happens on the node that
 * receives a request, after authorization and before the log, so log entries contain the vectors
 * and applying them never depends on the embedder. Each call runs on its own virtual thread.
 */
@NullMarked
package io.quorate.server.request.embedding;

import org.jspecify.annotations.NullMarked;
