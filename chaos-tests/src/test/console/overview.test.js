import assert from "node:assert/strict";
import { assertAccessible, consensusCluster, test, until } from "./support.js";

const node = (page, name) => page.locator(`[data-node="${name}"]`);
const stat = (page, label) =>
  page.locator(".stat", { has: page.getByText(label, { exact: true }) });
const health = (page) => page.getByRole("status", { name: "Cluster health" });

test("the overview shows a healthy cluster and its traffic within 300 KB", async (open) => {
  const cluster = await consensusCluster();
  const { leader, followers } = await cluster.roles();
  const page = await open(cluster, followers[0]);
  await node(page, leader).getByText("Leader", { exact: true }).waitFor();
  await stat(page, "Failure tolerance").getByText("1 node").waitFor();
  await page.locator("canvas").first().waitFor();

  const bytes = await page.evaluate(() =>
    performance.getEntries().reduce((sum, entry) => sum + (entry.transferSize ?? 0), 0),
  );
  console.log(`the first page transferred ${bytes} bytes`);
  assert.ok(bytes > 0 && bytes <= 300_000, `${bytes} bytes`);

  await until("the chart's legend shows writes", async () => {
    await cluster.api("PUT", "/v1/keys/overview/load", { value: "x" });
    return /^[1-9]/.test(await page.locator(".chart-legend dd").first().textContent());
  });
  await assertAccessible(page);

  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  assert.equal(await page.evaluate(() => document.activeElement.tagName), "MAIN");

  await page.getByRole("button", { name: "Switch to light" }).click();
  await page.getByRole("button", { name: "Switch to dark" }).click();
  await page.setViewportSize({ width: 360, height: 740 });
  await page.reload();
  await node(page, leader).waitFor();
  assert.equal(await page.locator("html").getAttribute("data-theme"), "dark");
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360);
});

test("the overview shows regions and mirror chains, and HTML in names as text", async (open) => {
  const cluster = await consensusCluster();
  const { leader, followers } = await cluster.roles();
  const markup = "<i>name</i>";
  // Nodes reject such names, so the test puts them in the status itself.
  const status = await cluster.api("GET", "/v1/cluster");
  const follower = status.nodes.find((it) => it.id === followers[0]);
  Object.assign(follower, { id: markup, region: markup, reason: markup });
  const mirror = (name, upstream, lag) => ({
    name,
    node_id: name,
    upstream_id: upstream,
    state: "following",
    region: "eu-west",
    lag_entries: lag,
    lag_ms: lag,
  });
  status.mirrors = [mirror("m2", "m1", 40), mirror("m1", follower.node_id, 0)];

  status.mirrors.push({ ...mirror("m3", "m1", 3), lag_ms: 0 });
  Object.assign(status.summary, { connected_replicas: 0, max_lag_ms: 0 });

  const page = await open(cluster, leader, { failures: [503] });
  await page.route("**/v1/cluster", (route) => route.fulfill({ json: status }));
  await node(page, markup).getByText(markup).first().waitFor();
  await node(page, "m1").getByText(`Replication from ${markup}: in sync`).waitFor();
  await node(page, "m2").getByText("Replication from m1: 40 ms behind").waitFor();
  await node(page, "m3").getByText("Replication from m1: < 0.5 s behind").waitFor();
  await page.getByRole("region", { name: "Topology" }).getByText("eu-west").first().waitFor();
  assert.equal(await page.locator("i").count(), 0);
  await stat(page, "Replication lag").getByText("Unknown").waitFor();

  const lost = { writes_per_second: 0, reads_per_second: 7, partial: true };
  const samples = [{ ...lost, time_ms: Date.now() + 60_000 }];
  await page.route("**/v1/cluster/activity*", (route) =>
    route.fulfill({ json: { interval_ms: 2000, missing: [], samples } }),
  );
  await page.getByText("≥ 7/s").waitFor();
  assert.doesNotMatch(await page.locator(".chart-legend dd").first().textContent(), /0/);

  // A halted node reports only itself, and does not know its role.
  const halted = { id: leader, state: "halted", role: "none", voter: false, reason: "bad disk" };
  const rejection = { error: "not serving", code: "UNAVAILABLE", outcome: "NOT_APPLIED" };
  await page.route("**/status", (route) => route.fulfill({ json: halted }));
  await page.route("**/v1/cluster", (route) => route.fulfill({ status: 503, json: rejection }));
  await node(page, leader).getByText("Halted").waitFor();
  assert.equal(await page.getByText("Learner").count(), 0);
  await page.getByRole("link", { name: `Open ${followers[1]}` }).waitFor();
});

// This test is the last one, so that the killed node need not be started again.
test("the overview follows a failover, and keeps working without a leader", async (open) => {
  const cluster = await consensusCluster();
  const { leader, followers } = await cluster.roles();
  const page = await open(cluster, followers[0]);
  const orphan = await open(cluster, leader, { failures: ["network"] });
  await node(page, leader).getByText("Leader", { exact: true }).waitFor();
  await node(orphan, leader).waitFor();

  cluster.kill(leader);
  await node(page, leader).getByText("Unreachable").waitFor();
  const { leader: successor } = await cluster.roles();
  await node(page, successor).getByText("Leader", { exact: true }).waitFor();
  await stat(page, "Failure tolerance").getByText("None").waitFor();
  await health(page).getByText("Degraded").waitFor();

  // The console of the dead node keeps its last state, and links to the other consoles.
  await orphan.getByRole("alert").getByText("Showing the state as of").waitFor();
  const link = orphan.getByRole("link", { name: `Open ${successor}` });
  assert.equal(await link.getAttribute("href"), `${cluster.url(successor)}/console/#/`);
  await orphan.getByRole("link", { name: "Keys" }).click();
  await orphan.getByText("The page could not be loaded from the node").waitFor();
  assert.equal(await orphan.getByRole("button", { name: "Retry" }).count(), 0);
  await orphan.close();

  cluster.pause(followers[1]);
  await health(page).getByText("No leader").waitFor();
  await page.reload();
  await page.getByRole("alert").getByText("No majority").waitFor();
  await page.getByRole("region", { name: "Topology" }).getByText("No leader").waitFor();
  await assertAccessible(page);

  cluster.resume(followers[1]);
  await stat(page, "Writes").getByText("Available", { exact: true }).waitFor();
});
