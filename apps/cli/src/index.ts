/** Clusters of real processes on this machine, for benchmarks and end-to-end tests. */
export type { LocalClusterOptions, LocalNode } from "./demo/local-cluster.ts";
export { LocalCluster } from "./demo/local-cluster.ts";
export type { ApiRequest, ApiResponse } from "./http/server-api.ts";
export { ServerApi } from "./http/server-api.ts";
export type { ChangeMessage } from "./http/watch.ts";
export { watchSecrets } from "./http/watch.ts";
