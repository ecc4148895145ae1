// Captures every page in both themes, wide and narrow, while a cluster is healthy, degraded and
// without a leader, and checks each with axe-core. It is not part of CI.
//
// Usage: node screenshots.js DIRECTORY [PAGE...]
// README's picture is DIRECTORY/overview-recovered-light-wide.png.

import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { accessibilityViolations, launchBrowser, openPage } from "./browser.js";
import { Cluster } from "./cluster.js";

const ROUTES = {
  overview: "#/?minutes=1",
  failovers: "#/failovers",
  load: "#/load",
  keys: "#/keys",
  collections: "#/collections",
  actions: "#/actions",
};
/** How long the charts collect samples before the failover. */
const CHART_FILL_MS = 15_000;
const VIEWPORTS = { wide: { width: 1360, height: 900 }, narrow: { width: 360, height: 740 } };

const [output = "screenshots", ...selected] = process.argv.slice(2);
const pages = selected.length > 0 ? selected : Object.keys(ROUTES);
const directory = mkdtempSync(path.join(tmpdir(), "quorate-screenshots-"));
const cluster = new Cluster(path.join(directory, "cluster"));
const browser = await launchBrowser();
let loading = true;

async function populate(node) {
  await cluster.api("POST", "/v1/backups", { initialize: true }, node);
  await cluster.api("PUT", "/v1/collections/articles", { dimension: 3, text_fields: ["title"] });
  const titles = ["Leader election in Raft", "Tuning RocksDB compaction", "Hybrid search"];
  const documents = titles.map((title, index) => ({
    id: `a${index + 1}`,
    metadata: { title, year: 2024 + index },
    vector: titles.map((_, axis) => (axis === index ? 1 : 0.1)),
  }));
  await cluster.api("POST", "/v1/collections/articles/documents", { documents });
}

/** Reads and writes through one node, so that the charts have something to show. */
async function generateLoad(node) {
  const value = JSON.stringify({ status: "paid", total: 42.5 });
  for (let count = 0; loading; count++) {
    const key = `/v1/keys/orders/${1000 + (count % 12)}`;
    const request = count % 5 < 2 ? ["PUT", key, { value }] : ["GET", key, undefined];
    await Promise.all([cluster.api(...request, node).catch(() => {}), delay(40)]);
  }
}

async function capture(page, state, names = pages, viewports = VIEWPORTS) {
  for (const name of names) {
    await page.evaluate((route) => (location.hash = route), ROUTES[name]);
    await page.getByRole("heading", { level: 1, name }).waitFor();
    await page.locator(".spinner").first().waitFor({ state: "detached" });
    for (const [size, viewport] of Object.entries(viewports)) {
      for (const colorScheme of ["light", "dark"]) {
        await page.setViewportSize(viewport);
        await page.emulateMedia({ colorScheme });
        const file = `${name}-${state}-${colorScheme}-${size}.png`;
        const problems = await accessibilityViolations(page);
        if (await page.evaluate(() => document.documentElement.scrollWidth > innerWidth)) {
          problems.push("the page scrolls sideways");
        }
        await page.screenshot({ path: path.join(output, file), fullPage: true });
        problems.forEach((problem) => report(`${file}: ${problem}`));
      }
    }
  }
}

function report(problem) {
  console.error(problem);
  process.exitCode = 1;
}

try {
  const repository = path.join(directory, "backups");
  mkdirSync(repository);
  await cluster.up(
    "--base-port=17600",
    "--mirrors=1",
    `--set=backup.repository=${repository}`,
    "--set=backup.archive=true",
  );
  const { leader, followers } = await cluster.roles();
  await populate(followers[0]);
  const load = generateLoad(followers[0]);
  const { page, problems } = await openPage(browser, cluster.url(followers[0]), {
    failures: [503, 504],
  });
  const health = (text) => page.getByRole("status", { name: "Cluster health" }).getByText(text);

  await health("Healthy").waitFor();
  await capture(page, "healthy");

  const mirror = await openPage(browser, cluster.url("m1"));
  await capture(mirror.page, "mirror", ["overview"], { wide: VIEWPORTS.wide });
  await mirror.page.getByText("Served by m1").waitFor();
  await mirror.page.close();
  mirror.problems.forEach(report);

  await delay(CHART_FILL_MS);
  cluster.kill(leader);
  await health("Degraded").waitFor();
  await cluster.roles();
  await capture(page, "degraded", ["overview"], { wide: VIEWPORTS.wide });
  await cluster.heal();
  await health("Healthy").waitFor();
  await capture(page, "recovered", ["overview"], { wide: VIEWPORTS.wide });
  await capture(page, "recovered", ["failovers"]);

  loading = false;
  await load;
  [leader, followers[1]].forEach((name) => cluster.kill(name));
  await health("No leader").waitFor();
  await capture(page, "broken");
  problems.forEach(report);
} finally {
  loading = false;
  cluster.destroy();
  await browser.close();
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
}
