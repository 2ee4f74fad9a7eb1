/** The engines, auth methods and database drivers of the server itself. The catalog lists them, as Vault's does. */
import type { CoreDependencies } from "@strongroom/core/endpoint";
import { CUBBYHOLE_MOUNT } from "@strongroom/core/mounts";
import type { PluginName } from "./plugin-name.ts";

type Server = Pick<CoreDependencies, "backends" | "version">;

export function builtInPlugins({ backends }: Server): readonly PluginName[] {
  return backends
    .filter(({ type }) => type !== CUBBYHOLE_MOUNT.type)
    .flatMap(({ category, type, drivers = [] }) => [
      { type: category, name: type },
      ...drivers.map((name) => ({ type: "database" as const, name })),
    ]);
}

export function isBuiltIn(server: Server, { type, name }: PluginName): boolean {
  return builtInPlugins(server).some((each) => each.type === type && each.name === name);
}

export function builtInVersion({ version }: Server): string {
  return `v${version}+builtin.strongroom`;
}
