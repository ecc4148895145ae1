// The fixtures of the browser tests. All tests in one process share a browser and two clusters,
// each of which is started when a test first needs it.

import assert from "node:assert/strict";
import { mkdirSync, rmSync } from "node:fs";
import path from "node:path";
import { after, test as nodeTest } from "node:test";
import { accessibilityViolations, launchBrowser, openPage } from "./browser.js";
import { Cluster, ROOT } from "./cluster.js";

export { until } from "./cluster.js";

/** Holds the clusters' data and logs, and a screenshot of each page of a failed test. */
const DIRECTORY = process.env.QUORATE_TEST_DIR ?? `${ROOT}chaos-tests/target/console`;
const BASE_PORT = Number(process.env.QUORATE_TEST_BASE_PORT ?? 17400);

const clusters = new Map();
const ownClusters = [];
let browser;

async function sharedCluster(name, start) {
  if (!clusters.has(name)) {
    const existing = process.env[`QUORATE_TEST_${name.toUpperCase()}`];
    const cluster = new Cluster(existing ?? path.join(DIRECTORY, name));
    if (!existing) {
      ownClusters.push(cluster);
      rmSync(cluster.directory, { recursive: true, force: true });
    }
    clusters.set(name, existing ? cluster : start(cluster));
  }
  return (await clusters.get(name)).heal();
}

/** Returns a healthy consensus cluster of three voters, with a backup repository and no TLS. */
export function consensusCluster() {
  return sharedCluster("consensus", (cluster) => {
    const repository = path.join(cluster.directory, "..", "backups");
    rmSync(repository, { recursive: true, force: true });
    mkdirSync(repository, { recursive: true });
    return cluster.up(`--base-port=${BASE_PORT}`, `--set=backup.repository=${repository}`);
  });
}

/** Returns a healthy cluster of a primary and an async replica, with TLS and access control. */
export function secureCluster() {
  return sharedCluster("secure", (cluster) =>
    cluster.up(
      `--base-port=${BASE_PORT + 100}`,
      "--nodes=2",
      "--mode=primary-replica",
      "--set=replication.mode=async",
      "--tls",
    ),
  );
}

/**
 * Defines a browser test. Its body receives `open(cluster, node, options)`, which returns a
 * Playwright page; see `openPage` for the options. The test fails if any page had a problem.
 */
export function test(name, body) {
  nodeTest(name, async () => {
    const opened = [];
    async function open(cluster, node, options) {
      browser ??= await launchBrowser();
      opened.push(await openPage(browser, cluster.url(node), options));
      return opened.at(-1).page;
    }
    const problems = () => opened.flatMap((it) => it.problems);
    try {
      await body(open);
      assert.deepEqual(problems(), []);
    } catch (error) {
      for (const [index, { page }] of opened.entries()) {
        const file = path.join(DIRECTORY, `${name.replace(/\W+/g, "-")}-${index}.png`);
        await page.screenshot({ path: file, fullPage: true }).catch(() => {});
        console.log(`screenshot: ${file}`);
      }
      problems().forEach((problem) => console.log(`browser: ${problem}`));
      throw error;
    } finally {
      await Promise.all(opened.map(({ page }) => page.context().close()));
    }
  });
}

/** Fails if axe-core finds a serious or critical violation on the page. */
export async function assertAccessible(page) {
  assert.deepEqual(await accessibilityViolations(page), []);
}

after(async () => {
  ownClusters.forEach((cluster) => cluster.destroy());
  await browser?.close();
});
