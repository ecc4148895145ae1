// Turns the fields of the search form into a request. All fields are strings, as in the URL.

import { collectionPath, parseFilter, readDocument } from "./document.js";

const SEARCH_TIMEOUT_MS = 15_000;

/** Returns the kinds of search, of which those that a collection cannot serve are disabled. */
export function modesOf(collection) {
  const [vectors, text] = [collection.dimension > 0, collection.text_fields.length > 0];
  return [
    { value: "vector", label: "Vector", disabled: !vectors },
    { value: "text", label: "Text", disabled: !text },
    { value: "hybrid", label: "Hybrid", disabled: !vectors || !text },
  ];
}

/** Returns the ways to obtain a query vector. Each value also names the field with its input. */
export function sourcesOf(collection) {
  return [
    collection.embedder && { value: "query", label: "Embedded text" },
    { value: "similar", label: "Similar to a document" },
    { value: "vector", label: "Pasted vector" },
  ].filter(Boolean);
}

/** Returns the fields of the form from the URL's parameters, with defaults for missing ones. */
export function fieldsOf(collection, params) {
  const choose = (field, options) => {
    const enabled = options.filter(({ disabled }) => !disabled).map(({ value }) => value);
    return enabled.includes(params.get(field)) ? params.get(field) : enabled[0];
  };
  const texts = ["text", "query", "similar", "vector", "filter", "all_terms", "exact"];
  return {
    mode: choose("mode", modesOf(collection)),
    source: choose("source", sourcesOf(collection)),
    ...Object.fromEntries(texts.map((field) => [field, params.get(field) ?? ""])),
    candidates: params.get("candidates") ?? "",
    offset: params.get("offset") ?? "",
    min_score: params.get("min_score") ?? "",
    weight: params.get("weight") ?? "1",
    limit: params.get("limit") ?? "10",
  };
}

/** Returns the fields that apply to the selected kind of search, or null if one is missing. */
export function searchOf(fields) {
  const { mode, source } = fields;
  const required = [mode !== "vector" && "text", mode !== "text" && source].filter(Boolean);
  if (!mode || required.some((field) => fields[field] === "")) return null;
  const used = [
    "mode",
    ...required,
    ...(mode === "text" ? [] : ["source", "exact", "candidates"]),
    ...(mode === "vector" ? [] : ["all_terms"]),
    ...(mode === "hybrid" ? ["weight"] : []),
    "filter",
    "limit",
    "offset",
    "min_score",
  ];
  return Object.fromEntries(used.map((field) => [field, fields[field] || undefined]));
}

/** Runs a result of `searchOf`. Returns the response with `search`, `body` and `elapsedMs`. */
export async function runSearch(read, collection, search) {
  const limit = Number(search.limit ?? 10);
  if (!(limit >= 1)) throw new Error("the maximum number of hits must be at least 1");
  const offset = Number(search.offset ?? 0);
  if (!(offset >= 0)) throw new Error("the offset must be at least 0");
  if (!Number.isFinite(Number(search.min_score ?? 0))) {
    throw new Error("the minimum score must be a number");
  }
  // A document is not its own neighbor. Its rank is unknown, so it is removed before skipping hits.
  const skip = search.similar ? offset : 0;
  const body = {
    text: search.text,
    query: search.query,
    vector: await queryVector(read, collection, search),
    filter: parseFilter(search.filter ?? ""),
    all_terms: search.all_terms && true,
    exact: search.exact && true,
    candidates: search.candidates && Number(search.candidates),
    explain: true,
    text_weight: search.weight && Number(search.weight),
    min_score: search.min_score && Number(search.min_score),
    offset: offset - skip || undefined,
    limit: search.similar ? skip + limit + 1 : limit,
  };
  const query = { timeout_ms: SEARCH_TIMEOUT_MS };
  const started = performance.now();
  const response = await read(`${collectionPath(collection.name)}/search`, { query, body });
  const hits = response.hits.filter((hit) => hit.id !== search.similar).slice(skip, skip + limit);
  return { ...response, hits, offset, search, body, elapsedMs: performance.now() - started };
}

async function queryVector(read, collection, { similar, vector }) {
  if (vector) return parseVector(vector);
  if (!similar) return undefined;
  const document = await readDocument(read, collection, similar);
  if (document?.vector) return document.vector;
  throw new Error(`document "${similar}" ${document ? "has no vector" : "does not exist"}`);
}

/** Accepts a JSON array, and also numbers that are separated by spaces, as NumPy prints them. */
function parseVector(text) {
  const parts = text.split(/[\s,[\]]+/).filter(Boolean);
  const invalid = parts.find((part) => !Number.isFinite(Number(part)));
  if (invalid === undefined && parts.length > 0) return parts.map(Number);
  const found = (invalid ?? text).slice(0, 40);
  throw new Error(`the vector must be a list of numbers, such as [0.1, 0.9]; found "${found}"`);
}
