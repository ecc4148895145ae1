import assert from "node:assert/strict";
import { serve } from "./serve.js";
import { assertAccessible, consensusCluster, test, until } from "./support.js";

const ARTICLES = [
  ["election", [1, 0, 0], "en", "When the leader dies, the followers elect another one."],
  ["quorum", [0.9, 0.4, 0], "en", "A write is committed once a majority has stored it."],
  ["backup", [0, 1, 0], "en", "Take a backup on a follower to spare the leader."],
  ["suche", [0, 0, 1], "de", "Die Suche findet Wörter und Vektoren."],
].map(([id, vector, lang, body]) => ({ id, vector, metadata: { lang, body } }));

const button = (page, name) => page.getByRole("button", { name, exact: true });

test("browses the documents of a collection with a filter", async (open) => {
  const cluster = await consensusCluster();
  const { followers } = await cluster.roles();
  await cluster.api("PUT", "/v1/collections/orders", { indexes: ["total"] });
  const documents = Array.from({ length: 30 }, (_, total) => ({
    id: `order/${100 + total}`,
    metadata: { total },
  }));
  await cluster.api("POST", "/v1/collections/orders/documents", { documents });
  const page = await open(cluster, followers[0], { route: "#/collections" });

  await page.getByRole("link", { name: "orders" }).click();
  await page.getByText("30 documents, read from").waitFor();
  await button(page, "Next page").click();
  await page.getByRole("link", { name: "order/129" }).waitFor();

  await page.getByLabel("Filter").fill("total > 26");
  await button(page, "Apply").click();
  await page.getByText("The filter must be a JSON object").waitFor();
  await page.getByLabel("Filter").fill('{"total": {"$gt": 26}}');
  await page.getByLabel("Sort by").fill("total");
  await page.getByLabel("Order").selectOption("Descending");
  await button(page, "Apply").click();
  await page.getByText("3 documents, read from").waitFor();
  const ids = await page.locator("tbody a").allTextContents();
  assert.deepEqual(ids, ["order/129", "order/128", "order/127"]);
  await page.getByText(/Plan: .*index.* on total/).waitFor();
  await assertAccessible(page);

  await page.getByRole("link", { name: "order/128" }).click();
  assert.match(await page.getByRole("group", { name: "Metadata" }).textContent(), /"total": 28/);
  await page.keyboard.press("Escape");
  await button(page, "Definition").click();
  await page.getByRole("region", { name: "Indexes" }).getByText("total").waitFor();
});

test("runs vector, text and hybrid searches", async (open) => {
  const cluster = await consensusCluster();
  const { followers } = await cluster.roles();
  const embedder = await serve((_, response) => {
    response.setHeader("Content-Type", "application/json");
    response.end(JSON.stringify({ data: [{ index: 0, embedding: [0, 1, 0] }] }));
  });
  await cluster.api("PUT", "/v1/collections/articles", {
    dimension: 3,
    text_fields: ["body"],
    candidates: 123,
    embedder: { url: `${embedder}/v1/embeddings`, model: "fixed", field: "body" },
  });
  await cluster.api("POST", "/v1/collections/articles/documents", { documents: ARTICLES });
  const route = "#/collections?name=articles&view=search";
  const page = await open(cluster, followers[0], { route, failures: [400] });
  const hits = page.getByRole("list", { name: "Hits" });
  async function expectHits(summary, ids) {
    await page.getByText(summary).waitFor();
    const found = await hits.locator("a.link").allTextContents();
    assert.deepEqual(found.slice(0, ids.length), ids);
  }

  await page.getByLabel("Vector source").selectOption("Pasted vector");
  await page.getByLabel("Query vector").fill("[1, 0]");
  await button(page, "Run search").click();
  await page.getByRole("alert").getByText("dimensions").waitFor();
  await page.getByLabel("Query vector").fill("[1, 0, 0]");
  await button(page, "Run search").click();
  await expectHits(/^4 hits.*cosine/, ["election", "quorum"]);
  await hits.getByText("1.0000").waitFor();
  await page.getByText(/^Exact scan, 4 vectors compared\. The collection has fewer/).waitFor();

  await page.getByLabel("Candidates").fill("50");
  const request = page.waitForRequest(/\/search/);
  await button(page, "Run search").click();
  assert.equal((await request).postDataJSON().candidates, 50);

  await page.getByLabel("Offset").fill("1");
  await button(page, "Run search").click();
  await expectHits(/^3 hits.*cosine/, ["quorum"]);
  assert.deepEqual(await hits.locator(".data-rank").allTextContents(), ["2", "3", "4"]);
  await page.getByLabel("Minimum score").fill("1");
  await button(page, "Run search").click();
  await page.getByText("No hits").waitFor();
  await page.getByLabel("Offset").fill("");
  await page.getByLabel("Minimum score").fill("-1");
  await button(page, "Run search").click();
  await expectHits(/^4 hits.*cosine/, ["election"]);

  await page.getByRole("link", { name: "Find similar to backup" }).click();
  await expectHits(/^3 hits.*cosine/, ["quorum"]);

  await button(page, "Text").click();
  await page.getByLabel("Search terms").fill("leader dies");
  await button(page, "Run search").click();
  await expectHits(/^2 hits.*BM25/, ["election", "backup"]);
  assert.deepEqual(await hits.locator("mark").allTextContents(), ["leader", "dies", "leader"]);

  await button(page, "Hybrid").click();
  await page.getByLabel("Text to embed").fill("saving data");
  await page.getByLabel("Filter").fill('{"lang": "en"}');
  await button(page, "Run search").click();
  await expectHits(/^3 hits.*rank fusion/, ["backup", "election", "quorum"]);
  await page.getByText(/Plan: .* Examined \d+ documents and \d+ index entries/).waitFor();
  await assertAccessible(page);

  await page.reload();
  await expectHits(/^3 hits.*rank fusion/, ["backup", "election", "quorum"]);

  await page.goto(page.url().replace("limit=10", "limit=x"));
  await page.getByText("The maximum number of hits must be at least 1").waitFor();
  await button(page, "Definition").click();
  await page.getByRole("definition").getByText("123", { exact: true }).waitFor();
  await page.goto(page.url().replace("name=articles", "name=."));
  await page.getByText('Collection "." does not exist').waitFor();
});

test("shows the measured recall of a collection", async (open) => {
  const cluster = await consensusCluster();
  const { leader } = await cluster.roles();
  const api = (method, route, body) =>
    cluster.api(method, `/v1/collections/points${route}`, body, leader);
  await api("PUT", "", { dimension: 2, metric: "euclidean" });
  for (const y of [0, 1]) {
    const documents = Array.from({ length: 1000 }, (_, x) => ({ id: `${x},${y}`, vector: [x, y] }));
    await api("POST", "/documents", { documents });
  }
  await until("the recall is measured", async () => {
    await api("POST", "/search", { vector: [500, 0] });
    return (await api("GET", "")).recall;
  });
  const page = await open(cluster, leader, { route: "#/collections?name=points&view=definition" });
  await page.getByText(new RegExp(`^[01]\\.\\d{3} in \\d+ samples? on ${leader}$`)).waitFor();
  await api("DELETE", "");
});
