/** The names of this folder that `@strongroom/system` uses. */

export { readAuditHeads } from "./audit-heads.ts";
