/** Runs the plugins of Vault and OpenBao: programs that speak gRPC on a socket. A server loads this package at its first plugin. */
export { pluginBackends } from "./backend/backends.ts";
export { PluginDatabases } from "./database/plugin-databases.ts";
export { PluginProcess } from "./process/plugin-process.ts";
export { type PluginParts, PluginRuntime } from "./process/plugin-runtime.ts";
export { PluginSupervisor } from "./process/supervisor.ts";
