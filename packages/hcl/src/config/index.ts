/** Reads the configuration files of servers and agents. Every error names its line. */

export type { BlockDescription } from "./block-description.ts";
export { ConfigError, interpretSources, parseConfigSource } from "./config-error.ts";
export { readConfigFiles } from "./config-files.ts";
export { type Block, ObjectReader } from "./reader.ts";
