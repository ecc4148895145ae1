// Runs all browser tests in one process, so that they share the browser and the clusters.
// `node --test` would start a process for each file.

import { readdirSync } from "node:fs";

const files = readdirSync(new URL(".", import.meta.url)).filter((it) => it.endsWith(".test.js"));
for (const file of files.sort()) await import(`./${file}`);
