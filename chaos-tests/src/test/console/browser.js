// Opens the console in Chromium, and records the problems that must fail a test.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { chromium } from "playwright-core";
import { TIMEOUT_MS } from "./cluster.js";

const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

/** Starts Chromium's headless shell, which does not create a browser window for each context. */
export function launchBrowser() {
  return chromium.launch({
    executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium-headless-shell",
    // Emulating a GPU takes more CPU time than rendering without one.
    args: ["--disable-gpu"],
  });
}

/**
 * Opens the console in a new browser context, and returns `{ page, problems }`. The list of problems
 * grows with each console error, uncaught exception, CSP violation or request to another origin.
 *
 * @param {object} options `route` is the URL fragment, and `token` is a token to log in with.
 *   `failures` lists the failed requests to expect, as HTTP statuses, or as "network" for
 *   connection errors. Other options are passed to Playwright's `newContext`.
 */
export async function openPage(browser, origin, options = {}) {
  const { route = "#/", token, failures = [], ...contextOptions } = options;
  const context = await browser.newContext({
    viewport: { width: 1280, height: 900 },
    // The certificates of a local cluster come from its own CA.
    ignoreHTTPSErrors: true,
    reducedMotion: "reduce",
    ...contextOptions,
  });
  context.setDefaultTimeout(TIMEOUT_MS);
  const page = await context.newPage();
  const problems = [];
  const isExpected = (text) =>
    text.startsWith("Failed to load resource") &&
    failures.some((it) => text.includes(it === "network" ? "net::ERR_" : `status of ${it}`));
  // Chromium reports CSP violations as console errors.
  page.on("console", (message) => {
    if (message.type() !== "error" || isExpected(message.text())) return;
    problems.push(`${message.text()} (${message.location().url})`);
  });
  page.on("pageerror", (error) => problems.push(`uncaught exception: ${error.stack}`));
  page.on("request", (request) => {
    // Playwright also reports the target of a redirect that the console does not follow.
    if (request.redirectedFrom()) return;
    if (new URL(request.url()).origin !== origin) problems.push(`request to ${request.url()}`);
  });
  if (token) {
    await page.addInitScript((value) => sessionStorage.setItem("quorate.token", value), token);
  }
  await page.goto(`${origin}/console/${route}`);
  return { page, problems };
}

/** Runs axe-core on the page, and returns a description of each serious or critical violation. */
export async function accessibilityViolations(page) {
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(AXE);
  const { violations } = await page.evaluate(() =>
    // Preloading fetches stylesheets again, which only experimental rules need.
    axe.run({ resultTypes: ["violations"], preload: false }),
  );
  return violations
    .filter(({ impact }) => impact === "serious" || impact === "critical")
    .flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html}: ${node.failureSummary}`));
}
