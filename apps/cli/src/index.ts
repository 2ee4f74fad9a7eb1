/** Clusters of real processes on this machine, for benchmarks and end-to-end tests. */
export { LocalCluster, type LocalClusterOptions, type LocalNode } from "./demo/local-cluster.ts";
export { type ApiRequest, type ApiResponse, ServerApi } from "./http/server-api.ts";
export { type ChangeMessage, watchSecrets } from "./http/watch.ts";
