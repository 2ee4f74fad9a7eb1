/**
 * Finds secrets in files, archives and git repositories: by their form, or by comparison with known values. A `Scan`
 * collects the findings of its sources. No finding holds a value, or anything that is derived from one.
 */

export { LeakScanError } from "./errors.ts";
export type { Finding, Omission, StoredSecret } from "./finding.ts";
export { type Baseline, baselineOf, parseBaseline, withoutKnown } from "./reports/baseline.ts";
export { reportOf } from "./reports/json-report.ts";
export { sarifOf } from "./reports/sarif.ts";
export { scanVerdict } from "./reports/verdict.ts";
export { StoredValues } from "./search/stored-values.ts";
export { scanPath } from "./sources/folders.ts";
export { Repository } from "./sources/git.ts";
export { type HistoryOptions, listHistory, scanHistory } from "./sources/history.ts";
export { scanInput, scanPush } from "./sources/push.ts";
export { Scan } from "./sources/scan.ts";
export { scanStaged } from "./sources/staged.ts";
