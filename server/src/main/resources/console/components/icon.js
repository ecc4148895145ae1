import { html } from "../lib/html.js";

const circle = (x, y, r) => `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;
const RING = circle(12, 12, 9);

/** The outline of each icon, as an SVG path on a grid of 24 by 24. */
const PATHS = {
  ok: `${RING}M8 12.5l3 3 5-6.5`,
  info: `${RING}M12 11v5M12 8h.01`,
  warning: "M12 3.5 2.5 20h19zM12 10v4M12 17h.01",
  danger: `${RING}M9 9l6 6M15 9l-6 6`,
  overview: "M4 4h6v8H4zM14 4h6v4h-6zM14 12h6v8h-6zM4 16h6v4H4z",
  failover: "M4 8h15M15 4l4 4-4 4M20 16H5M9 12l-4 4 4 4",
  load: "M3 12h4l3-8 4 16 3-8h4",
  key: `${circle(8, 16, 4)}M11 13l9-9M17 7l3 3M14 10l2 2`,
  collection: "M12 3l9 5-9 5-9-5zM3 12.5l9 5 9-5M3 17l9 5 9-5",
  action: "M13 2 4 14h7l-1 8 10-12h-7z",
  leader: "M3 7l5 4 4-7 4 7 5-4-2 12H5z",
  server: "M4 4h16v7H4zM4 13h16v7H4zM8 7.5h.01M8 16.5h.01",
  eye: `M2 12s3.5-7 10-7 10 7 10 7-3.5 7-10 7S2 12 2 12z${circle(12, 12, 3)}`,
  copy: "M9 9h11v11H9zM5 15H4V4h11v1",
  archive: "M3 4h18v5H3zM5 9v11h14V9M10 13h4",
  clock: `${RING}M12 7v5l3 2`,
  lock: "M5 11h14v10H5zM8 11V7a4 4 0 0 1 8 0v4",
  user: `${circle(12, 8, 4)}M4 21a8 6 0 0 1 16 0`,
  logout: "M10 4H4v16h6M9 12h12M17 8l4 4-4 4",
  search: `${circle(11, 11, 7)}M16 16l5 5`,
  refresh: "M20 12a8 8 0 1 1-2.5-5.8L20 9M20 4v5h-5",
  undo: "M4 9h11a5 5 0 0 1 0 10h-4M8 5 4 9l4 4",
  edit: "M4 20v-4L16 4l4 4L8 20zM13 7l4 4",
  trash: "M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13",
  download: "M12 4v11M7 10l5 5 5-5M4 20h16",
  plus: "M12 5v14M5 12h14",
  check: "M5 12.5l5 5L19 7",
  close: "M6 6l12 12M18 6 6 18",
  play: "M7 4v16l13-8z",
  pause: "M8 5v14M16 5v14",
  "arrow-right": "M4 12h16M14 6l6 6-6 6",
  "arrow-up": "M12 20V4M6 10l6-6 6 6",
  "chevron-left": "M15 6l-6 6 6 6",
  "chevron-right": "M9 6l6 6-6 6",
  "chevron-down": "M6 9l6 6 6-6",
  system: "M3 4h18v12H3zM8 20h8M12 16v4",
  light: `${circle(12, 12, 4)}M12 2v2M12 20v2M2 12h2M20 12h2M5 5l1 1M18 18l1 1M5 19l1-1M18 6l1-1`,
  dark: "M20 14.5A8.5 8.5 0 1 1 9.5 4 7 7 0 0 0 20 14.5z",
};

/** A decorative icon in the current text color. Each tone except "neutral" is also an icon name. */
export function Icon({ name, size = 16 }) {
  return html`
    <svg class="icon" width=${size} height=${size} viewBox="0 0 24 24" aria-hidden="true">
      <path d=${PATHS[name]} />
    </svg>
  `;
}
