import { once } from "node:events";
import { createServer } from "node:http";

/** Starts an HTTP server that lasts until the tests end, and returns its origin. */
export async function serve(handler) {
  const server = createServer(handler).listen(0, "127.0.0.1").unref();
  server.on("connection", (socket) => socket.unref());
  await once(server, "listening");
  return `http://127.0.0.1:${server.address().port}`;
}
