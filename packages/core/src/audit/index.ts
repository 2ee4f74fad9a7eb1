/** The names of this folder that `@strongroom/system` uses. */

export { memberOf, readAuditHeads } from "./audit-heads.ts";
