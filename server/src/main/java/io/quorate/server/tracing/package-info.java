/**
 * Records OpenTelemetry traces of reads and writes, and exports them with OTLP over HTTP. This is
 * the only server package that uses OpenTelemetry.
 *
 * <p>{@code TracedKv} starts a span for each sampled request, and passes a {@link
 * io.quorate.server.api.RequestTrace} on in the request's context, through which the read and write
 * paths add their phases. Batches stay intact, so tracing does not change how requests share log
 * entries or read barriers. If tracing is off, there is no decorator and that trace is null.
 *
 * <p>The trace context is never written to the log, so a trace shows the leader's apply, but not
 * those of the followers.
 */
@NullMarked
package io.quorate.server.tracing;

import org.jspecify.annotations.NullMarked;
