export { deadLinks } from "./dead-links.ts";
export { isCurrent, SHIPPED_MODULES } from "./inputs.ts";
export { buildSite } from "./site.ts";
