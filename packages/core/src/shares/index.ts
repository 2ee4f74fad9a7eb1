/** The names of this folder that `@strongroom/system` uses. */

export type { DirectWriter, DirectWriters } from "./direct-writers.ts";
export { maySeeKeys } from "./key-access.ts";
export { lastingAcl, lastingIdentity, policyEndMs } from "./lasting-access.ts";
export { escapedPolicies, judgeMove, lackingRight } from "./moved-shares.ts";
export { directPolicies, isSamePolicy, namesIdentity, type Protection, protectionAt } from "./protections.ts";
export { isSameShare, type Share } from "./share-rows.ts";
export { factorsOf, rulesOfRole } from "./share-rules.ts";
export { byEnd, joinTerms, type Term, termsOf } from "./share-terms.ts";
export {
  keysRoute,
  pathOfFolder,
  ROLE_SEGMENT,
  type SharedFolder,
  sectionsOf,
  valuesRoute,
  WRITES,
  whyUnshareable,
} from "./shared-folder.ts";
