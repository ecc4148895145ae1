import assert from "node:assert/strict";
import { assertAccessible, consensusCluster, secureCluster, test, until } from "./support.js";

const route = "#/actions";
const button = (scope, name) => scope.getByRole("button", { name, exact: true });

/** Opens the dialog of an action, and waits for its plan. */
async function plan(page, name) {
  await button(page, name).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("heading", { name: "Plan" }).waitFor();
  return dialog;
}

/** Runs an action, waits for the text of its result, and closes the dialog. */
async function run(page, name, result) {
  const dialog = await plan(page, name);
  await dialog.locator("[type=submit]").click();
  await dialog.getByText(result, { exact: true }).waitFor();
  await button(dialog, "Close").click();
}

test("a step-down shows its plan and the measured write pause", async (open) => {
  const cluster = await consensusCluster();
  const { leader, followers } = await cluster.roles();
  const page = await open(cluster, followers[0], { route });
  const dialog = await plan(page, `Step down: ${leader}`);
  assert.equal((await cluster.roles()).leader, leader);
  await assertAccessible(page);

  await button(dialog, "Step down").click();

  await dialog.getByText("is now the leader").waitFor();
  assert.notEqual((await cluster.roles()).leader, leader);
  assert.match(await dialog.innerText(), /Write pause\s+(< )?[\d.]+ m?s/);
  await dialog.getByRole("link", { name: "View this change on the timeline" }).click();
  const change = page.locator(".change.expanded", { hasText: `${leader} stepped down` });
  await change.getByText("Planned", { exact: true }).waitFor();
});

test("transfers leadership, drains, undrains and promotes a learner", async (open) => {
  const cluster = await consensusCluster();
  const [target, other] = (await cluster.roles()).followers;
  const page = await open(cluster, other, { route });
  await run(page, `Make leader: ${target}`, `${target} is now the leader`);
  try {
    await run(page, `Drain: ${target}`, `${target} is drained`);
    assert.notEqual((await cluster.roles()).leader, target);
    await run(page, `Undrain: ${target}`, `${target} is no longer drained`);
    await cluster.api("POST", `/v1/nodes/${target}/demote`, {});
    await run(page, `Promote: ${target}`, `${target} is now a voter`);
  } finally {
    await cluster.api("DELETE", `/v1/nodes/${target}/drain`);
    await cluster.api("POST", `/v1/nodes/${target}/promote`, {});
  }
});

test("an outdated plan is not run, and a lost response is an unknown outcome", async (open) => {
  const cluster = await consensusCluster();
  const { leader, followers } = await cluster.roles();
  const page = await open(cluster, leader, { route, failures: ["network"] });
  const dialog = await plan(page, `Step down: ${leader}`);
  await cluster.api("PUT", "/v1/cluster/leader", { node: followers[0] });
  await button(dialog, "Step down").click();
  await dialog.getByText(`${leader} is no longer the leader.`).waitFor();
  await button(dialog, "Close").click();

  await page.route("**/v1/cluster/step-down", async (request) => {
    for (let count = 0; count < 3; count++) await page.keyboard.press("Escape");
    await request.abort();
  });
  await plan(page, `Step down: ${followers[0]}`);
  await button(dialog, "Step down").click();
  await dialog.getByText("Outcome unknown").waitFor();
  assert.equal(await button(dialog, "Step down").count(), 0);
  // The second click of a double click can land on the button that replaced the confirmation.
  await button(dialog, "Close").dispatchEvent("click", { detail: 2 });
  assert.ok(await dialog.isVisible());
});

test("creates a backup", async (open) => {
  const cluster = await consensusCluster();
  const page = await open(cluster, "n1", { route });
  await run(page, "Back up now", "The backup was started");
  await page.getByText("The last requested backup succeeded").waitFor();
  const { current, backups } = await cluster.api("GET", "/v1/backups", undefined, "n1");
  await page.getByRole("cell", { name: current.id }).waitFor();
  await page.getByRole("cell", { name: backups[0].group_id.slice(0, 8) }).waitFor();
  await assertAccessible(page);
});

test("a read-only user is refused an action", async (open) => {
  const cluster = await secureCluster();
  const { leader, followers } = await cluster.roles();
  const token = await cluster.createUser("observer", [{ permission: "read", cluster: true }]);
  const page = await open(cluster, leader, { route, token, failures: [403] });
  await page.getByText("Read-only access").waitFor();

  const dialog = await plan(page, `Drain: ${followers[0]}`);
  await button(dialog, "Drain").click();

  await dialog.getByText("Permission denied", { exact: true }).waitFor();
  await dialog.getByText("Not applied: nothing was changed.").waitFor();
  assert.ok((await cluster.api("GET", "/v1/cluster")).healthy);
});

test("promotes a replica, and asks for a typed confirmation if writes may be lost", async (open) => {
  const cluster = await secureCluster();
  const { leader: first, followers } = await cluster.roles();
  const [second] = followers;
  const token = await cluster.token();
  // A node may answer 503 while it enters the new epoch.
  let page = await open(cluster, first, { route, token, failures: [503] });
  await run(page, `Promote: ${second}`, `${second} was promoted`);
  assert.equal((await cluster.roles()).leader, second);
  await cluster.heal();

  await page.getByRole("link", { name: "Keys" }).click();
  await button(page, "New key").click();
  await page.getByRole("textbox", { name: "Key" }).fill("refused");
  await button(page, "Save").click();
  await page.getByText(`${first} is a replica, which is read-only.`).waitFor();
  await page.getByRole("link", { name: `Open ${second}` }).waitFor();
  await page.close();

  // A frozen replica would still receive the write from its socket buffer.
  cluster.kill(first);
  const key = "lost/<img src=x>";
  await cluster.api("PUT", `/v1/key?key=${encodeURIComponent(key)}`, { value: "<b>42</b>" });
  cluster.pause(second);
  await cluster.start(first);
  await until("the replica serves", () => cluster.api("GET", "/v1/cluster"));

  page = await open(cluster, first, { route, token, failures: [403, 503] });
  const dialog = await plan(page, `Promote: ${first}`);
  await dialog.getByText("Risk of data loss").waitFor();
  const confirm = button(dialog, "Promote and accept the loss");
  const field = dialog.getByLabel(`Type ${first} to accept the loss`);
  await field.fill(second);
  await field.press("Enter");
  assert.ok(await confirm.isDisabled());
  await assertAccessible(page);
  await field.fill(first);
  await confirm.click();
  await dialog.getByText("The node's own certificate is required").waitFor();
  await assertAccessible(page);
  const [, ...command] = (await dialog.locator("pre").innerText()).split(" ");
  await cluster.cli(...command, "--timeout=30s");
  // The record of the first promotion may have been rolled back.
  const { elections } = await cluster.api("GET", "/v1/cluster/elections", undefined, first);
  assert.deepEqual([elections[0].from, elections[0].to], [second, first]);
  await button(dialog, "Close").click();

  await cluster.heal();
  const { name } = await until("the old primary has saved its writes", async () => {
    return (await cluster.api("GET", `/v1/nodes/${second}/rollbacks`)).rollbacks[0];
  });
  await page.getByRole("link", { name: "Failovers" }).click();
  await button(page, "Inspect").click();
  await dialog.getByRole("row", { name: `${key} <b>42</b>` }).waitFor();
  await dialog.getByText(`quorate rollback replay ${name}`).waitFor();
  await assertAccessible(page);
});
