import htm from "htm";
import { h } from "preact";

/** The template tag for markup. Interpolated strings always become text, never HTML. */
export const html = htm.bind(h);

/** Joins the class names that are not falsy. */
export function classes(...names) {
  return names.filter(Boolean).join(" ");
}

/**
 * Adds a stylesheet to the document. A page awaits this at the top level of its module, so that it
 * is never rendered without its styles.
 *
 * @param {string} path the path relative to index.html
 */
export function loadStylesheet(path) {
  return new Promise((resolve, reject) => {
    const link = Object.assign(document.createElement("link"), { rel: "stylesheet", href: path });
    link.onload = resolve;
    link.onerror = () => reject(new Error(`cannot load ${path}`));
    document.head.append(link);
  });
}
