// Creates a key in the console and watches it, through each proxy whose URL is an argument.
// ProxyIT runs this script with an administrator's token in QUORATE_TOKEN.

import assert from "node:assert/strict";
import { launchBrowser, openPage } from "./browser.js";

const token = process.env.QUORATE_TOKEN;
const browser = await launchBrowser();
try {
  for (const origin of process.argv.slice(2)) {
    const key = `console//${new URL(origin).port}`;
    const route = "#/keys?prefix=console/";
    const watch = await openPage(browser, origin, { token, route: `${route}&view=watch` });
    await watch.page.getByText("Live", { exact: true }).waitFor();

    const { page, problems } = await openPage(browser, origin, { token, route });
    await page.getByRole("button", { name: "New key", exact: true }).click();
    await page.getByRole("textbox", { name: "Key" }).fill(key);
    await page.getByRole("textbox", { name: "Value" }).fill("proxied");
    const saved = page.waitForResponse((response) => response.request().method() === "PUT");
    await page.getByRole("button", { name: "Save", exact: true }).click();
    const response = await saved;
    assert.equal(response.status(), 200, await response.text());

    await watch.page.locator("tbody tr").filter({ hasText: key }).waitFor();
    assert.deepEqual([...problems, ...watch.problems], []);
  }
} finally {
  await browser.close();
}
