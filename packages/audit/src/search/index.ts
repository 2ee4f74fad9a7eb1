/** The parts of a search that run on threads of their own, which start faster without the rest of this package. */

export { searchArchive } from "../archive/search-archive.ts";
export { NodeAuditDisk } from "../stream/node-disk.ts";
export { type ClientAbsence, newAbsence } from "./client-absence.ts";
export { compressSegments } from "./compress-segments.ts";
export { indexableSegments, indexSegments } from "./index-segments.ts";
export { searchStreams } from "./search-streams.ts";
export { INDEX_SUFFIX } from "./segment-index.ts";
export type { SearchPage, SearchQuery } from "./types.ts";
