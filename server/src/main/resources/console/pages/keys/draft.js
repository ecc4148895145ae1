// The text that the editor shows for a value. A draft is `{ format, text, crlf }`.
//
// A textarea turns every line ending into a line feed. The "text" format restores CRLF, and is not
// offered for a value that it could not reproduce byte for byte.

import { fromBase64, fromEscaped, fromText, toBase64, toEscaped, toText } from "../data/bytes.js";
import { isPlainText } from "./value.js";

/** Returns the draft of a value in a format, or null if the format cannot represent the value. */
export function toDraft(bytes, format) {
  if (format === "base64") return { format, text: toBase64(bytes) };
  if (format === "escaped") return { format, text: toEscaped(bytes, { multiline: true }) };
  const text = toText(bytes);
  if (!isPlainText(text)) return null;
  const crlf = text.includes("\r");
  if (crlf && /\r(?!\n)|(?<!\r)\n/.test(text)) return null;
  return { format, text: text.replaceAll("\r\n", "\n"), crlf };
}

/** Returns the draft of a value in the most readable format that can represent it. */
export function initialDraft(bytes) {
  return toDraft(bytes, "text") ?? toDraft(bytes, "escaped");
}

/** Returns the value of a draft, or null if its text is not valid in its format. */
export function fromDraft({ format, text, crlf }) {
  if (format === "base64") return fromBase64(text);
  if (format === "escaped") return fromEscaped(text);
  return fromText(crlf ? text.replaceAll("\n", "\r\n") : text);
}
