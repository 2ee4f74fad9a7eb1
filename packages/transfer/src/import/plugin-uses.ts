/**
 * Finds the mounts and the database connections of the source that need a plugin here: those of a type that Strongroom
 * lacks, whether the source has it built in or runs a program. An operator registers the programs, and an import never does.
 */
import type { Catalogue } from "@strongroom/catalogue";
import type { PluginType } from "@strongroom/logical";
import type { PacedApi } from "../paced-api.ts";
import { NOT_IN_SNAPSHOT } from "../rows/joins.ts";
import { tryRow } from "../snapshot/errors.ts";
import { type RegisteredProgram, registeredProgram } from "../snapshot/plugin-catalog.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { StoredJson } from "../snapshot/stored-json.ts";
import { type Inventory, mountPathOf } from "./inventory.ts";
import { type Body, type Item, isConnection, type PluginUse } from "./kind.ts";
import { backendOfMount } from "./mount-kinds.ts";
import { command } from "./settings.ts";
import { AUTH_MOUNTS } from "./system-kinds.ts";

const CATALOG_PATH = "sys/plugins/catalog";
const NOUNS = { secret: "engine", auth: "auth method", database: "database driver" } as const;

interface Plugin {
  readonly type: PluginType;
  readonly name: string;
}

export interface NeededProgram extends Plugin {
  /** Undefined if the plugin is built into the source. */
  readonly atSource: RegisteredProgram | undefined;
  /** The registration that takes its place. */
  readonly here: Pick<RegisteredProgram, "sha256" | "version"> | undefined;
  /** The paths of its mounts and connections. */
  readonly usedBy: string[];
}

interface Surroundings {
  readonly target: PacedApi;
  readonly catalogue: Catalogue;
  readonly snapshot: Snapshot | undefined;
}

/** Sets `plugin` of each item that needs one. Returns the programs, which only a snapshot names. */
export async function markPluginUses(
  { items }: Inventory,
  { target, catalogue, snapshot }: Surroundings,
): Promise<readonly NeededProgram[]> {
  const programs = new Map<string, NeededProgram>();
  let registered: readonly Body[] | "denied" | undefined;
  for (const item of items.values()) {
    const plugin = item.selected ? await pluginOf(item, catalogue) : undefined;
    if (plugin === undefined) continue;
    const mark = (use: PluginUse): void => void items.set(item.path, { ...item, plugin: use });
    const lacking = `Strongroom has no ${NOUNS[plugin.type]} of the type ${plugin.name}`;
    if (snapshot === undefined) {
      mark({
        obstacle: `${lacking}. \`${command("import", "-complete")}\` can bring it for a plugin, because only a snapshot has all of its data`,
      });
      continue;
    }
    const stored = tryRow(() => storedUse(item, plugin, snapshot), String);
    if (typeof stored !== "object") {
      mark({ obstacle: `${lacking}, and ${stored ?? NOT_IN_SNAPSHOT}` });
      continue;
    }
    registered ??= await registeredHere(target);
    if (registered === "denied") {
      mark({ obstacle: `${lacking}. To find a plugin for it, the token needs read on ${CATALOG_PATH}` });
      continue;
    }
    const { atSource, backendUuid } = stored;
    const here = counterpartOf(plugin, atSource, registered);
    const program = programs.getOrInsert(`${plugin.type} ${plugin.name} ${atSource?.version}`, {
      ...plugin,
      atSource,
      here,
      usedBy: [],
    });
    program.usedBy.push(item.kind.stage === "mount" ? mountPathOf(item) : item.path);
    mark(here ? { version: here.version, backendUuid } : { obstacle: `${lacking}. ${remedyOf(program)}` });
  }
  return [...programs.values()];
}

/** Describes a program in one line of the report. */
export function programLine({ type, name, atSource, here, usedBy }: NeededProgram): string {
  const origin = atSource ? `${atSource.version || "without a version"}, SHA-256 ${atSource.sha256}` : "of the source";
  const isSame = here?.sha256 === atSource?.sha256;
  const state = here ? `registered here${isSame ? "" : ` with SHA-256 ${here.sha256}`}` : "not registered here";
  return `${type} ${name} ${origin}, for ${usedBy.join(", ")}: ${state}`;
}

export function programData({ type, name, atSource, here, usedBy }: NeededProgram): Body {
  return {
    type,
    name,
    version: atSource?.version ?? null,
    sha256: atSource?.sha256 ?? null,
    used_by: usedBy,
    registered: here ?? null,
  };
}

async function pluginOf(item: Item, catalogue: Catalogue): Promise<Plugin | undefined> {
  if (item.kind.stage === "mount") {
    const name = String(item.body["type"]);
    if (name === "token" || backendOfMount(catalogue, item) !== undefined) return undefined;
    return { type: item.kind === AUTH_MOUNTS ? "auth" : "secret", name };
  }
  if (!isConnection(item)) return undefined;
  const name = String(item.body["plugin_name"]);
  const { hasDriver } = await import("@strongroom/secrets/connection-check");
  return hasDriver(name) ? undefined : { type: "database", name };
}

/** Returns undefined if the snapshot lacks the object. Throws `RowError`. */
function storedUse(item: Item, plugin: Plugin, snapshot: Snapshot) {
  const row = rowOf(item, snapshot);
  if (row === undefined) return undefined;
  const atSource = registeredProgram(snapshot, { ...plugin, version: row.text("plugin_version") });
  return { atSource, backendUuid: row.text("backend_aware_uuid") };
}

function rowOf(item: Item, { mounts }: Snapshot): StoredJson | undefined {
  if (item.kind.stage === "mount")
    return mounts.find(({ path, accessor }) => path === mountPathOf(item) && accessor === item.id)?.entry;
  const engine = mounts.find(({ path }) => path === item.mount);
  return engine?.rows.get(`config/${item.name}`)?.json();
}

/** A server of 0.7.0 has no catalog. */
async function registeredHere(target: PacedApi): Promise<readonly Body[] | "denied"> {
  const { status, json } = await target.call({ method: "GET", path: CATALOG_PATH, inRoot: true }, [403, 404, 405, 501]);
  if (status === 403) return "denied";
  return ((json?.data?.["detailed"] ?? []) as readonly Body[]).filter(({ builtin }) => builtin !== true);
}

/**
 * Another version may read the rows differently, so the version must be the source's, unless the file is the same. The hash
 * may differ, as it does for another processor. Without a version at the source, the last registration of the list serves.
 */
function counterpartOf(
  { type, name }: Plugin,
  atSource: RegisteredProgram | undefined,
  registered: readonly Body[],
): NeededProgram["here"] {
  const named = registered
    .filter((entry) => entry["type"] === type && entry["name"] === name)
    .map(({ version, sha256 }) => ({ version: (version ?? "") as string, sha256: String(sha256) }));
  return (
    named.find(({ version }) => version === atSource?.version) ??
    named.find(({ sha256 }) => sha256 === atSource?.sha256) ??
    (atSource?.version ? undefined : named.at(-1))
  );
}

function remedyOf({ type, name, atSource }: NeededProgram): string {
  const flags =
    atSource === undefined
      ? ["-sha256=HASH", "-command=FILE"]
      : [
          `-sha256=${atSource.sha256}`,
          ...(atSource.version === "" ? [] : [`-version=${atSource.version}`]),
          `-command=${atSource.command}`,
          ...atSource.args.map((argument) => `-args=${argument}`),
          ...atSource.variables.map((variable) => `-env=${variable}`),
        ];
  const register = command("plugin", "register", ...flags, type, name);
  return `Put the program of its plugin in the plugin_directory of each node, and import again after: ${register}`;
}
