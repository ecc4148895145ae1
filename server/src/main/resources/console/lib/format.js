// Formats values for display. Each function returns a dash for a value that is unknown.

export const UNKNOWN = "–";

const TERMS_PER_EPOCH = 1e12;
const TERMS_PER_RANGE = 1e6;
const INTEGER = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });
const THREE_DIGITS = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 3 });

/** The API reports an unknown quantity by omitting it, or as -1. */
const isUnknown = (value) => value == null || value < 0;
const pad = (number) => String(number).padStart(2, "0");

/** Formats a number such as 12,345 or 0.25. Only values below 100 keep a fraction. */
export function formatNumber(value) {
  if (isUnknown(value)) return UNKNOWN;
  return (value < 100 ? THREE_DIGITS : INTEGER).format(value);
}

/** Formats a count with its noun, such as "1 key" or "2,000 keys". */
export function plural(count, one, many = `${one}s`) {
  return `${formatNumber(count)} ${count === 1 ? one : many}`;
}

/** Formats a size such as "512 B" or "1.5 MiB". */
export function formatBytes(bytes) {
  if (isUnknown(bytes)) return UNKNOWN;
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const unit = ["B", "KiB", "MiB", "GiB", "TiB"][power];
  return `${(bytes / 1024 ** power).toFixed(power === 0 ? 0 : 1)} ${unit}`;
}

/** Formats milliseconds such as "0.42 ms", "1.25 s", "5 min" or "3 h 20 min". */
export function formatDuration(ms) {
  if (isUnknown(ms)) return UNKNOWN;
  if (ms < 1000) return `${formatNumber(ms)} ms`;
  if (ms < 120_000) return `${formatNumber(ms / 1000)} s`;
  const minutes = Math.floor(ms / 60_000);
  if (minutes < 60) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  if (hours >= 48) return `${Math.floor(hours / 24)} days`;
  return minutes % 60 === 0 ? `${hours} h` : `${hours} h ${minutes % 60} min`;
}

/** Formats an age in milliseconds, such as "just now", "12 s ago" or "5 min ago". */
export function formatAge(ms) {
  if (ms == null) return UNKNOWN;
  return ms < 1000 ? "just now" : `${formatDuration(ms - (ms % 1000))} ago`;
}

/** Formats milliseconds since 1970 as a local time of day, such as "14:05:09". */
export function formatTime(ms) {
  const date = new Date(ms);
  return [date.getHours(), date.getMinutes(), date.getSeconds()].map(pad).join(":");
}

/** Formats milliseconds since 1970 as a local date and time, such as "2026-12-27 14:05:09". */
export function formatDateTime(ms) {
  const date = new Date(ms);
  const day = [date.getFullYear(), date.getMonth() + 1, date.getDate()].map(pad).join("-");
  return `${day} ${formatTime(ms)}`;
}

/** Formats a raw Raft term as the CLI does: "term 3", or "epoch 2, term 1". */
export function formatTerm(term) {
  return term < TERMS_PER_EPOCH
    ? `term ${term}`
    : `epoch ${1 + Math.floor(term / TERMS_PER_EPOCH)}, term ${term % TERMS_PER_RANGE}`;
}

/** Capitalizes the first letter. */
export function capitalize(text) {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Turns an identifier such as "disk_full" into a label such as "Disk full". */
export function label(identifier) {
  return capitalize(identifier.replaceAll("_", " "));
}

/** Turns a server message into a sentence. A leading name such as "n1" keeps its case. */
export function sentence(message) {
  const text = /^[a-z]+:? /.test(message) ? capitalize(message) : message;
  return /[.!?]$/.test(text) ? text : `${text}.`;
}
