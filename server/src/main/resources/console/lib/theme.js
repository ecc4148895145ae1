import { createStore } from "./store.js";

const THEME_KEY = "quorate.theme";
const THEMES = ["system", "light", "dark"];

/** The selected theme: "system", "light" or "dark". */
export const theme = createStore(
  THEMES.find((name) => name === localStorage.getItem(THEME_KEY)) ?? "system",
);
document.documentElement.dataset.theme = theme.get();

/** Returns the theme that `switchTheme` selects next. */
export function nextTheme() {
  return THEMES[(THEMES.indexOf(theme.get()) + 1) % THEMES.length];
}

/** Selects the next theme, and remembers it in this browser. */
export function switchTheme() {
  const name = nextTheme();
  localStorage.setItem(THEME_KEY, name);
  document.documentElement.dataset.theme = name;
  theme.set(name);
}
