import assert from "node:assert/strict";
import { assertAccessible, consensusCluster, secureCluster, test, until } from "./support.js";

/** The number of keys in the paging test. Set QUORATE_TEST_KEYS=1000000 for a large store. */
const KEY_COUNT = Number(process.env.QUORATE_TEST_KEYS ?? 120);
const PAGE_SIZE = 50;

const keyPath = (key) => `/v1/key?key=${encodeURIComponent(key)}`;
const button = (page, name) => page.getByRole("button", { name, exact: true });
const valueField = (page) => page.getByRole("textbox", { name: "Value" });
const shownValue = (page, name = "Value") => page.getByRole("group", { name, exact: true });
const putAll = (cluster, keys) =>
  cluster.api("POST", "/v1/transactions", {
    then: keys.map((key) => ({ put: { key, value: "v" } })),
  });

async function save(page, name = "Save") {
  await button(page, name).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
}

test("creates, edits and deletes a key, and reports conflicts", async (open) => {
  const cluster = await consensusCluster();
  const { followers } = await cluster.roles();
  const key = "edit/a b+c?#%";
  const stored = async () => (await cluster.api("GET", keyPath(key))).value;
  const route = "#/keys?prefix=edit/";
  const page = await open(cluster, followers[0], { route, failures: [412] });

  await button(page, "New key").click();
  await page.getByRole("textbox", { name: "Key" }).fill(key);
  await valueField(page).fill('{"id":9007199254740993}');
  await save(page);
  await shownValue(page).getByText("9007199254740993").waitFor();

  await button(page, "Edit").click();
  await valueField(page).fill("mine");
  await page.keyboard.press("Escape");
  await cluster.api("PUT", keyPath(key), { value: "theirs" });
  await button(page, "Save").click();
  await page.getByText("This key changed while you were editing").waitFor();
  assert.equal(await shownValue(page, "Current value").textContent(), "theirs");
  assert.equal(await valueField(page).inputValue(), "mine");
  assert.equal(await stored(), "theirs");
  await assertAccessible(page);
  await save(page, "Overwrite");
  assert.equal(await stored(), "mine");

  await shownValue(page).getByText("mine").waitFor();
  await button(page, "Delete").click();
  await cluster.api("PUT", keyPath(key), { value: "newer" });
  await button(page, "Delete key").click();
  await page.getByText("The key has changed").waitFor();
  await button(page, "Close").click();
  await shownValue(page).getByText("newer").waitFor();
  await button(page, "Delete").click();
  await save(page, "Delete key");
  await page.getByText("No key starts with this prefix.").waitFor();
});

test("an edit keeps the TTL, the lease, binary data and line endings", async (open) => {
  const cluster = await consensusCluster();
  const { leader } = await cluster.roles();
  const lease = (await cluster.api("POST", "/v1/leases", { ttl_ms: 600_000 })).lease_id;
  const page = await open(cluster, leader, { route: "#/keys?prefix=keep/" });

  /** Stores a record, appends "!" to its value in the editor, and returns the stored result. */
  async function append(name, path, record) {
    await cluster.api("PUT", path, record);
    await button(page, "Refresh keys").click();
    await page.getByRole("link", { name, exact: true }).click();
    await page.getByRole("heading", { name, exact: true }).waitFor();
    await button(page, "Edit").click();
    await valueField(page).fill(`${await valueField(page).inputValue()}!`);
    await save(page);
    return cluster.api("GET", path);
  }

  const crlf = { value: "\ufeffa\r\nb\r\n", ttl_ms: 600_000 };
  const withTtl = await append("keep/crlf", keyPath("keep/crlf"), crlf);
  assert.equal(withTtl.value, `${crlf.value}!`);
  assert.ok(withTtl.ttl_ms > 500_000 && withTtl.ttl_ms <= 600_000, `TTL: ${withTtl.ttl_ms}`);

  const mixed = { value: "a\r\nb\nc\r\\x41 é", lease_id: lease };
  const withLease = await append("keep/mixed", keyPath("keep/mixed"), mixed);
  assert.deepEqual([withLease.value, withLease.lease_id], [`${mixed.value}!`, lease]);

  const bytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
  const path = `/v1/key?key_base64=${Buffer.from("keep/\xff", "latin1").toString("base64url")}`;
  const binary = await append("keep/\\xff", path, { value_base64: bytes.toString("base64") });
  assert.deepEqual(Buffer.from(binary.value_base64, "base64"), Buffer.from([...bytes, 0x21]));

  await append("keep/\\xc2\\xa0a b\\x20", keyPath("keep/\xa0a b "), { value: "spaces" });

  let nowMs = Date.now();
  await until("the list counts the TTL down", async () => {
    await page.clock.setFixedTime((nowMs += 600_000));
    return page.getByRole("row", { name: /keep.crlf .* TTL elapsed/ }).isVisible();
  });

  // A key with a TTL makes an idle cluster write log entries, which would affect other tests.
  await cluster.api("DELETE", "/v1/keys?prefix=keep/");
  await cluster.api("DELETE", `/v1/leases/${lease}`);
});

test("a save whose response is lost is retried and applied once", async (open) => {
  const cluster = await consensusCluster();
  const { leader } = await cluster.roles();
  await cluster.api("PUT", keyPath("lost"), { value: "old" });
  const page = await open(cluster, leader, {
    route: "#/keys?key=lost",
    failures: ["network", 412, 503],
  });
  const rejection = { error: "the node is starting", code: "UNAVAILABLE", outcome: "NOT_APPLIED" };
  const attempts = [
    (route) => route.fetch().then(() => route.abort()),
    (route) => route.fulfill({ status: 503, json: rejection }),
    (route) => route.continue(),
  ];
  await page.route(/\/v1\/key\?/, (route) => attempts.shift()(route));

  await button(page, "Edit").click();
  await valueField(page).fill("new");
  await button(page, "Save").click();
  await button(page, "Retry").click();
  await page.getByText("The node is starting").waitFor();
  assert.ok(await page.getByText("Outcome unknown").isVisible());
  await save(page, "Retry");
  const { value, version } = await cluster.api("GET", keyPath("lost"));
  assert.deepEqual([value, version], ["new", 2]);

  // After an hour, the cluster has forgotten the attempt, whose own effect fails the condition.
  const conflict = { error: "conflict", code: "PRECONDITION_FAILED", outcome: "NOT_APPLIED" };
  attempts.push(
    (route) => route.abort(),
    (route) => route.fulfill({ status: 412, json: conflict }),
  );
  await button(page, "Delete").click();
  await button(page, "Delete key").click();
  await button(page, "Retry").waitFor();
  await page.clock.setFixedTime(Date.now() + 3_600_000);
  await button(page, "Retry").click();
  await page.getByText("possibly by your earlier attempt").waitFor();
  assert.ok(await page.getByText("Outcome unknown").isVisible());
});

test("watches a prefix, resumes without a gap, and bounds the list", async (open) => {
  const cluster = await consensusCluster();
  const { followers } = await cluster.roles();
  const route = "#/keys?prefix=watch/&view=watch";
  const page = await open(cluster, followers[0], { route });
  const rows = page.locator("tbody tr");
  await page.getByText("Live", { exact: true }).waitFor();

  await cluster.api("PUT", keyPath("unwatched"), { value: "ignored" });
  await cluster.api("PUT", keyPath("watch/a"), { value: "first" });
  await rows.filter({ hasText: /Put.*watch\/a.*first/ }).waitFor();
  await assertAccessible(page);

  await button(page, "Pause").click();
  await cluster.api("DELETE", keyPath("watch/a"));
  await button(page, "Resume").click();
  await rows.filter({ hasText: /Delete.*watch\/a/ }).waitFor();
  assert.equal(await rows.count(), 2);

  for (const batch of ["x", "y"]) {
    await putAll(
      cluster,
      Array.from({ length: 110 }, (_, index) => `watch/${batch}${100 + index}`),
    );
  }
  await page.getByText("222 events, showing the last 200").waitFor();
  assert.equal(await rows.count(), 200);
  assert.match(await rows.first().textContent(), /watch\/y209/);
});

test("browses keys page by page, without their values", async (open) => {
  const cluster = await consensusCluster();
  const { leader } = await cluster.roles();
  const name = (index) => `paging/${String(index).padStart(7, "0")}`;
  const names = (start, count) =>
    Array.from({ length: Math.min(count, KEY_COUNT - start) }, (_, index) => name(start + index));
  // A large store takes minutes to fill, so a cluster that already has the keys is reused.
  const last = await cluster.api("POST", "/v1/batch-get", { keys: [name(KEY_COUNT - 1)] });
  if (last.items.length === 0) {
    for (let start = 0; start < KEY_COUNT; start += 500) await putAll(cluster, names(start, 500));
  }

  const page = await open(cluster, leader, { route: "#/keys?prefix=paging/" });
  const link = (index) => page.getByRole("link", { name: name(index) });
  async function turn(label, start) {
    const response = page.waitForResponse(/\/v1\/keys\?/);
    await button(page, label).click();
    const { items } = await (await response).json();
    assert.ok(items.length <= PAGE_SIZE && items.every((item) => !("value" in item)));
    await link(start).waitFor();
    assert.deepEqual(await page.locator("tbody a").allTextContents(), names(start, PAGE_SIZE));
    console.log(`${label}: ${Math.round((await response).request().timing().responseEnd)} ms`);
  }
  await link(0).waitFor();
  await turn("Next page", PAGE_SIZE);
  await turn("Next page", 2 * PAGE_SIZE);
  await turn("Previous page", PAGE_SIZE);

  await page.getByLabel("Prefix").fill(name(KEY_COUNT - 1).slice(0, -1));
  await page.keyboard.press("Enter");
  await link(KEY_COUNT - 1).click();
  await shownValue(page).waitFor();
  assert.equal(await button(page, "Next page").count(), 0);
  await assertAccessible(page);
});

test("shows the sizes of keys, prefixes and the data directory", async (open) => {
  const cluster = await consensusCluster();
  const { leader } = await cluster.roles();
  await putAll(cluster, ["size/a/1", "size/a/2", "size/b/1"]);
  const page = await open(cluster, leader, { route: "#/keys?prefix=size/" });
  await page.getByText(/3 keys, 27\sB in total/).waitFor();
  await page.getByRole("row", { name: /size.b.1 1\sB/ }).waitFor();
  await page.getByRole("link", { name: /size.a. 18\sB/ }).click();
  await page.getByText(/2 keys, 18\sB in total/).waitFor();

  await page.getByRole("link", { name: "Usage" }).click();
  await page.getByRole("row", { name: /Change\slog/ }).waitFor();
  await page.getByRole("textbox", { name: "Prefix" }).fill("size/");
  await page.keyboard.press("Enter");
  await page.getByRole("row", { name: /size.a. 2 18\sB 67%/ }).waitFor();
  await assertAccessible(page);
});

test("offers the local copy of the keys without a leader", async (open) => {
  const cluster = await consensusCluster();
  const { leader, followers } = await cluster.roles();
  await cluster.api("PUT", `${keyPath("local")}&concern=all:applied`, { value: "still here" });
  [leader, followers[1]].forEach((name) => cluster.pause(name));
  const route = "#/keys?prefix=local&key=local";
  const page = await open(cluster, followers[0], { route, failures: [503, 504] });

  await button(page, "Read local copy").click();
  await page.getByText("This data may be stale").waitFor();
  await shownValue(page).getByText("still here").waitFor();
  await button(page, "Watch").click();
  await page.getByText("Waiting", { exact: true }).waitFor();
  [leader, followers[1]].forEach((name) => cluster.resume(name));
});

test("a user with a few prefixes and collections gets usable pages", async (open) => {
  const cluster = await secureCluster();
  const { leader } = await cluster.roles();
  await putAll(cluster, ["own/a", "shared/a", "secret/a"]);
  await cluster.api("PUT", "/v1/collections/team-notes", {});
  await cluster.api("PUT", "/v1/collections/payroll", {});
  const token = await cluster.createUser("tenant", [
    { permission: "admin", key_prefix: "own/" },
    { permission: "read", key_prefix: "shared/" },
    { permission: "read", collection: "team-*" },
  ]);
  const page = await open(cluster, leader, { route: "#/keys", token });
  const link = (name) => page.getByRole("link", { name, exact: true });

  await link("own/a").click();
  await until("the key can be edited", () => button(page, "Edit").isEnabled());
  await link("shared/").click();
  await link("shared/a").click();
  await page.getByText("No write permission").waitFor();
  assert.ok(await button(page, "Edit").isDisabled());
  await button(page, "Watch").click();
  await page.getByText("Live", { exact: true }).waitFor();
  await page.getByLabel("Prefix").fill("secret/");
  await page.keyboard.press("Enter");
  await page.getByText("You cannot read all keys with this prefix").waitFor();

  await link("Collections").click();
  await link("team-notes").waitFor();
  assert.equal(await link("payroll").count(), 0);
  await link("team-notes").click();
  await page.getByText("The collection is empty.").waitFor();

  await link("Usage").click();
  await link("own/a").waitFor();
  await page.getByRole("row", { name: "team-notes" }).waitFor();
  assert.doesNotMatch(await page.getByRole("main").textContent(), /secret|payroll|Data directory/);
});
