/** What `run` and the agent do on their machine: supervising a program, and encrypting a cache file. */
export { type CacheKey, decryptCache, encryptCache } from "./cache-cipher.ts";
export { claimConsumerName } from "./consumer-name.ts";
export { healthProbe } from "./health-probe.ts";
export { fitsVariable, Program, type ProgramEnd } from "./program.ts";
