export { SEAWEED_KEYS, seaweedBucket, seaweedIsReady } from "./seaweed.ts";
