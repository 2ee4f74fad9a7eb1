/** Parses a server's configuration file (HCL 1 or JSON, with Vault's names) into a `ServerConfig`. */

export type { LockoutDefaults } from "@strongroom/core";
export { readConfigFiles } from "@strongroom/hcl/config";
export type { BackupsConfig } from "./backups-config.ts";
export type { InitialObject, InitialRequest, InitialValue } from "./initialize-config.ts";
export type { ListenerConfig, TlsFilesConfig } from "./listener-config.ts";
export type { RestoreConfig } from "./restore-config.ts";
export type { PemSource, RetryJoinConfig } from "./retry-join-config.ts";
export type { KeyServiceConfig, NodeSealConfig } from "./seal-config.ts";
export { type ConfigOverrides, parseServerConfigs, type ServerConfig } from "./server-config.ts";
