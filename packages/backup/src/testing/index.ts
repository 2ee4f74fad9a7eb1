export { collect } from "./collect.ts";
export { MemoryStore, type StoreCall } from "./memory-store.ts";
export { ModelLog } from "./model-log.ts";
export { SEAWEED_KEYS, seaweedBucket, seaweedIsReady } from "./seaweed.ts";
