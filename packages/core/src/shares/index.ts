/** The names of this folder that `@strongroom/system` uses. */

export { lastingIdentity } from "./lasting-access.ts";
export { escapedPolicies, lackingRight } from "./moved-shares.ts";
export { SHARES, type Share } from "./share-rows.ts";
export { factorsOf, rulesOfRole } from "./share-rules.ts";
export {
  lineageOf,
  pathOfFolder,
  ROLE_SEGMENT,
  type SharedFolder,
  sectionsOf,
  valuesRoute,
  whyUnshareable,
} from "./shared-folder.ts";
