/** What commands and `@strongroom/transfer` share. This entry point loads no transport. */

export type { Api, ApiBody, ApiRequest, ApiResponse } from "./api.ts";
export { apiPath, checkPath } from "./api-path.ts";
export { LocalError, RemoteError } from "./errors.ts";
export { type Scan, scan } from "./scan.ts";
export { BATCH_READS, type ReadResult, SecretReader } from "./secret-reader.ts";
