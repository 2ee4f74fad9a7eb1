/** Test support: a replicated store of one node in memory, the contract suite of tables, and their manifest. */

export { LevelManifest } from "../level-manifest.ts";
export { DistantStore } from "./distant-store.ts";
export { LaggingStore } from "./lagging-store.ts";
export type { CommitFailure } from "./memory-store.ts";
export { MemoryStore } from "./memory-store.ts";
export { MemoryTable } from "./memory-table.ts";
export type { OpenTable, TableClaim } from "./table-suite.ts";
export { TABLE_CLAIMS } from "./table-suite.ts";
