export * from "./dialog.js";
export * from "./feedback.js";
export * from "./form.js";
export * from "./icon.js";
export * from "./layout.js";
