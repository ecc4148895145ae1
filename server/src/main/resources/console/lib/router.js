import { queryString } from "./api.js";
import { createStore, useStore } from "./store.js";

function parse() {
  const [path, ...query] = location.hash.slice(1).split("?");
  return { path: path || "/", params: new URLSearchParams(query.join("?")) };
}

const route = createStore(parse());
addEventListener("hashchange", () => route.set(parse()));

/** Returns the current route as `{ path, params }`, where `params` is a URLSearchParams. */
export function useRoute() {
  return useStore(route);
}

/** Returns the link to a view, such as `#/keys?prefix=a`. Omits null and undefined parameters. */
export function href(path, params) {
  return `#${path}${queryString(params)}`;
}

/** Opens a view. With `replace`, the current view is removed from the browser's history. */
export function navigate(path, params, { replace = false } = {}) {
  location[replace ? "replace" : "assign"](href(path, params));
}
