// Reads a watch with fetch, because EventSource cannot send a bearer token.

import { ApiError, send } from "../../lib/api.js";

/** The server sends a progress event every second, so a longer silence is a dead connection. */
const IDLE_TIMEOUT_MS = 10_000;

/**
 * Opens a watch, and calls `onEvent` with the data of each event. Returns when the stream ends,
 * falls silent, or the tab is hidden. A hidden tab would otherwise hold one of the six connections
 * that a browser opens to a node.
 *
 * @throws {ApiError} if the watch cannot be established, or ends with an error event
 */
export async function readWatch(query, signal, onEvent) {
  const connection = new AbortController();
  const close = () => connection.abort();
  const options = { query, signal: AbortSignal.any([signal, connection.signal]) };
  document.addEventListener("visibilitychange", close, { signal: connection.signal });
  let idle = setTimeout(close, IDLE_TIMEOUT_MS);
  try {
    const response = await send("GET", "/v1/watch", options);
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    let partial = "";
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      clearTimeout(idle);
      idle = setTimeout(close, IDLE_TIMEOUT_MS);
      const lines = (partial + chunk.value).split("\n");
      partial = lines.pop();
      // The data of an event is always one line of JSON, which includes its type and its cursor.
      for (const line of lines.filter((text) => text.startsWith("data:"))) {
        const data = JSON.parse(line.slice("data:".length));
        if (data.error !== undefined) throw new ApiError(0, data);
        onEvent(data);
      }
    }
  } catch (error) {
    // An aborted or broken connection just ends the stream.
    if (error.name !== "AbortError" && error.name !== "TypeError") throw error;
  } finally {
    clearTimeout(idle);
    close();
  }
}
