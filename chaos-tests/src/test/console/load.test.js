import assert from "node:assert/strict";
import { assertAccessible, consensusCluster, test } from "./support.js";

test("the Load page names the client behind a key, a watch and a slow request", async (open) => {
  const cluster = await consensusCluster();
  const { leader, followers } = await cluster.roles();
  const name = "<b>checkout</b>";
  const headers = { "User-Agent": name, "Content-Type": "application/json" };
  const send = (route, options) => fetch(cluster.url(leader) + route, { headers, ...options });
  const body = JSON.stringify({ value: "x".repeat(500_000) });
  const put = async (query) =>
    (await send(`/v1/keys/load/hot${query}`, { method: "PUT", body })).json();
  await put("");
  const watch = await send("/v1/watch?prefix=load/idle/");
  try {
    const page = await open(cluster, followers[0], { route: "#/load" });
    const click = (name) => page.getByRole("button", { name, exact: true }).click();
    const row = (name, hasText) =>
      page
        .getByRole("table", { name, exact: true })
        .getByRole("row")
        .filter({ hasText })
        .first()
        .innerText();

    await click("Bytes");
    assert.match(await row("Top keys", "load/hot"), /<b>checkout<\/b>@127\.0\.0\.1.*488\.\d KiB/s);
    assert.match(await row("Top clients", name), /\d+%/);
    assert.match(
      await page.locator(".stat", { hasText: "Bytes" }).innerText(),
      /\d+% from <b>checkout<\/b>@/,
    );
    await assertAccessible(page);
    await click("Clients");
    assert.match(await row("Clients", name), new RegExp(`${leader}\\s+1\\s+1\\s+2\\s`));
    await click("Watches");
    assert.match(await row("Watches by target", name), /prefix load\/idle\//);

    cluster.pause(followers[1]);
    await put("?concern=all&timeout_ms=1000");
    await click("Slow requests");
    assert.match(await row("Slow requests", "Concern not met"), /load\/hot.*Write concern \d/s);
    await page.getByText(`No response from ${followers[1]}`).waitFor();
  } finally {
    await watch.body.cancel();
  }
});
