// Components that display stored content.

import { useEffect, useMemo, useState } from "preact/hooks";
import { Button } from "../../components/index.js";
import { classes, html } from "../../lib/html.js";

const JSON_TOKEN = /"(?:[^"\\]|\\.)*"|[{[]\s*[}\]]|[{}[\],:]|[^\s"{}[\],:]+/g;
const MAX_INDENT = 32;

/** Larger JSON is displayed without colors, which take one element for each token. */
const MAX_COLORED_CHARACTERS = 50_000;

/** Returns whether a text is a JSON object or array. */
export function isJson(text) {
  try {
    return /^\s*[{[]/.test(text) && Boolean(JSON.parse(text));
  } catch {
    return false;
  }
}

/** A scrollable block of preformatted text. `label` names it for screen readers. */
export function Code({ label, nowrap, children }) {
  const names = classes("data-code", nowrap && "data-code-nowrap");
  return html`<pre class=${names} role="group" aria-label=${label} tabindex="0">${children}</pre>`;
}

/** Indents valid JSON text. Works on tokens, so numbers and duplicate names appear as stored. */
export function Json({ label, text }) {
  const parts = useMemo(() => indent(text), [text]);
  return html`<${Code} label=${label}>${parts}<//>`;
}

function indent(text) {
  const colored = text.length <= MAX_COLORED_CHARACTERS;
  let depth = 0;
  const newline = () => `\n${"  ".repeat(Math.min(depth, MAX_INDENT))}`;
  const parts = text.match(JSON_TOKEN).map((token, index, tokens) => {
    if (token === "{" || token === "[") {
      depth++;
      return token + newline();
    }
    if (token === "}" || token === "]") {
      depth--;
      return newline() + token;
    }
    if (token === ",") return token + newline();
    if (token === ":") return ": ";
    if (!colored) return token;
    const kind = tokens[index + 1] === ":" ? "name" : token[0] === '"' ? "string" : "literal";
    return html`<span class="data-json-${kind}">${token}</span>`;
  });
  return colored ? parts : parts.join("");
}

/** Copies the result of `text()`. Browsers offer the clipboard only on HTTPS and on localhost. */
export function CopyButton({ label, text }) {
  const [result, setResult] = useState();
  useEffect(() => {
    const timer = result && setTimeout(setResult, 2000);
    return () => clearTimeout(timer);
  }, [result]);
  if (!navigator.clipboard) return null;
  const copy = () =>
    navigator.clipboard.writeText(text()).then(
      () => setResult("Copied"),
      () => setResult("Cannot copy"),
    );
  return html`<${Button} small icon="copy" aria-live="polite" onClick=${copy}>
    ${result ?? label}
  <//>`;
}
