// Starts and controls the local clusters that the browser tests share.

import { execFile } from "node:child_process";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import path from "node:path";
import { json } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

export const ROOT = fileURLToPath(new URL("../../../../", import.meta.url));
export const TIMEOUT_MS = Number(process.env.QUORATE_TEST_TIMEOUT_MS ?? 30_000);

/** The CLI rejects unknown QUORATE_ variables, and known ones could redirect it. */
const ENVIRONMENT = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !name.startsWith("QUORATE_")),
);

const SETTINGS = ["preset=ci", "disk.ballast_bytes=1MiB", "election.warm_up=false"];

/** Calls `probe` until it returns a truthy value without throwing, and returns that value. */
export async function until(description, probe) {
  const deadline = Date.now() + TIMEOUT_MS;
  let cause;
  while (Date.now() < deadline) {
    try {
      const value = await probe();
      if (value) return value;
    } catch (error) {
      cause = error;
    }
    await delay(100);
  }
  throw new Error(`timed out waiting until ${description}`, { cause });
}

/** A cluster that `quorate up` manages. Its members are named n1, n2 and so on. */
export class Cluster {
  #paused = new Set();
  #killed = new Set();

  /** Refers to the cluster in a directory, which need not exist yet. */
  constructor(directory) {
    this.directory = path.resolve(directory);
  }

  /** Creates the cluster with the given options of `quorate up`, and waits until it is writable. */
  async up(...options) {
    mkdirSync(path.dirname(this.directory), { recursive: true });
    await this.cli("up", ...SETTINGS.flatMap((setting) => ["--set", setting]), ...options);
    return this;
  }

  /** Kills all nodes. Their data and logs remain. */
  destroy() {
    if (!existsSync(path.join(this.directory, "cluster.json"))) return;
    this.#nodes().forEach((node) => this.#signal(node.id, "SIGKILL"));
  }

  /** Runs a `quorate` command on this cluster and returns its output. Each call starts a JVM. */
  async cli(...args) {
    const command = [...args, "--data", this.directory];
    return (await promisify(execFile)(`${ROOT}quorate`, command, { env: ENVIRONMENT })).stdout;
  }

  #nodes() {
    const file = JSON.parse(readFileSync(path.join(this.directory, "cluster.json")));
    return [...file.nodes, ...(file.mirrors ?? [])];
  }

  #node(name) {
    return this.#nodes().find((node) => node.id === name);
  }

  #signal(name, signal) {
    const { pid } = this.#node(name);
    try {
      if (pid) process.kill(pid, signal);
    } catch (error) {
      if (error.code !== "ESRCH") throw error;
    }
  }

  get #tls() {
    return existsSync(path.join(this.directory, "tls"));
  }

  /** Returns the origin of a node's HTTP port. */
  url(name) {
    return `${this.#tls ? "https" : "http"}://${this.#node(name).http}`;
  }

  /** Calls the HTTP API as the administrator, by default on the first node that is running. */
  async api(method, route, body, name = this.#running()[0]) {
    const pem = (file) => readFileSync(path.join(this.directory, "tls", `${file}.pem`));
    const options = {
      method,
      headers: body === undefined ? {} : { "Content-Type": "application/json" },
      ...(this.#tls && { ca: pem("ca"), cert: pem("admin"), key: pem("admin-key") }),
    };
    const response = await new Promise((resolve, reject) =>
      (this.#tls ? https : http)
        .request(this.url(name) + route, options, resolve)
        .on("error", reject)
        .end(JSON.stringify(body)),
    );
    const result = await json(response);
    if (response.statusCode === 307) {
      const { host } = new URL(response.headers.location);
      return this.api(method, route, body, this.#nodes().find((node) => node.http === host).name);
    }
    if (response.statusCode < 300) return result;
    throw new Error(`${method} ${route}: ${response.statusCode} ${result.error}`);
  }

  #running() {
    return this.#nodes()
      .map((node) => node.id)
      .filter((name) => !this.#killed.has(name) && !this.#paused.has(name));
  }

  /** Waits until the cluster is writable, and returns the names `{ leader, followers }`. */
  roles() {
    return until("the cluster is writable", async () => {
      const { writable, leader, nodes } = await this.api("GET", "/v1/cluster");
      const followers = nodes.map((node) => node.id).filter((name) => name !== leader);
      return writable && { leader, followers };
    });
  }

  /** Returns a new token of an existing user. */
  async token(user = "admin") {
    return this.#acceptedByAll(await this.api("POST", "/v1/auth/tokens", { user }));
  }

  /** Creates a user with grants such as `{ permission: "read", cluster: true }`; returns a token. */
  async createUser(name, grants) {
    await this.api("POST", "/v1/auth/roles", { name, grants });
    await this.api("POST", "/v1/auth/users", { name, roles: [name] });
    return this.token(name);
  }

  async #acceptedByAll({ secret }) {
    // A linearizable read makes a node apply the log up to the new token.
    await Promise.all(this.#running().map((name) => this.api("GET", "/v1/auth", undefined, name)));
    return secret;
  }

  /** Kills a node with SIGKILL. */
  kill(name) {
    this.#signal(name, "SIGKILL");
    this.#paused.delete(name);
    this.#killed.add(name);
  }

  /** Starts a node that was killed, and waits until it responds. */
  async start(name) {
    await this.cli("up", name);
    this.#killed.delete(name);
  }

  /** Freezes a node with SIGSTOP. This is much cheaper than killing and starting it. */
  pause(name) {
    this.#signal(name, "SIGSTOP");
    this.#paused.add(name);
  }

  /** Resumes a frozen node. */
  resume(name) {
    this.#signal(name, "SIGCONT");
    this.#paused.delete(name);
  }

  /** Resumes and starts the nodes that a test has stopped, and waits until all are healthy. */
  async heal() {
    this.#paused.forEach((name) => this.resume(name));
    await Promise.all([...this.#killed].map((name) => this.start(name)));
    await until("the cluster is healthy", async () => {
      return (await this.api("GET", "/v1/cluster")).healthy;
    });
    return this;
  }
}
