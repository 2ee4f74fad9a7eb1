/** Makes settings of what was read from some folders, with the functions that `strongroom run` uses for its variables. */

import { asError, present } from "@strongroom/runtime";
import {
  findFailures,
  keepVanished,
  type LayerOptions,
  loadsCode,
  type Supplied,
  suppliedBy,
} from "@strongroom/variables";
import { SettingsError } from "../errors.ts";
import type { HeldSecret } from "../session/reporter.ts";
import type { FolderSecret, Reading } from "./folder-reader.ts";

export interface SettingsRules extends Pick<LayerOptions, "prefix" | "upper" | "override"> {
  readonly mount: string;
  readonly folders: readonly string[];
  readonly applyRemovals?: boolean | undefined;
}

export interface SettingsState {
  readonly supply: ReadonlyMap<string, Supplied<string, FolderSecret>>;
  /** The secrets that are in use, by their folder. */
  readonly secrets: ReadonlyMap<string, readonly FolderSecret[]>;
  /** The reasons for which folders keep their earlier secrets. */
  readonly failures: readonly Error[];
}

const REMEDY = "Rename one key. Between folders, the option override lets the later one apply.";

/** Throws the error of a folder that was refused, and `SettingsError`. */
export function firstState(reading: Reading, rules: SettingsRules): SettingsState {
  const secrets = usable(reading);
  const empty = rules.folders.find((folder) => secrets.get(folder)?.length === 0);
  if (empty !== undefined) throw new SettingsError(`${rules.mount}/${empty} has no secrets. Subfolders are not read.`);
  return { supply: supplyOf(secrets, rules), secrets, failures: [] };
}

/** A folder whose new secrets cannot be used keeps its last ones, and stops no other. */
export async function nextState(last: SettingsState, reading: Reading, rules: SettingsRules): Promise<SettingsState> {
  const combine = async (kept: ReadonlySet<string>) => {
    const secrets = usable(new Map([...reading, ...[...last.secrets].filter(([folder]) => kept.has(folder))]));
    return { secrets, fresh: supplyOf(secrets, rules) };
  };
  let errors: ReadonlyMap<string, Error> = new Map();
  const { secrets, fresh } = await combine(new Set()).catch(async () => {
    errors = await findFailures([...reading.keys()], combine);
    return combine(new Set(errors.keys()));
  });
  const supply = rules.applyRemovals ? fresh : keepVanished(last.supply, fresh);
  return { supply, secrets, failures: [...errors.values()] };
}

/** Returns the folders and their secrets as a consumer reports them. The oldest version of a kept value comes last. */
export function reportsOf({ supply, secrets }: SettingsState, mount: string): readonly HeldSecret[] {
  const reportOf = ({ name, version }: FolderSecret): HeldSecret => ({
    path: `${mount}/data/${name}`,
    version: version.number,
    time: version.createdTime.toISOString(),
  });
  const kept = [...supply.values()].flatMap(({ secret, isKept }) => (isKept ? secret : []));
  return [
    ...[...secrets].flatMap(([folder, held]) => [{ path: `${mount}/data/${folder}` }, ...held.map(reportOf)]),
    ...kept.sort((a, b) => b.version.number - a.version.number).map((secret) => ({ ...reportOf(secret), kept: true })),
  ];
}

function usable(reading: Reading): SettingsState["secrets"] {
  return new Map(
    Array.from(reading, ([folder, secrets]) => {
      if (secrets instanceof Error) throw secrets;
      return [folder, secrets];
    }),
  );
}

function supplyOf(secrets: SettingsState["secrets"], rules: SettingsRules): SettingsState["supply"] {
  const layers = rules.folders.map((folder) => ({
    secrets: present(secrets.get(folder), "each folder is read"),
    isFolder: true,
  }));
  let supply: SettingsState["supply"];
  try {
    supply = suppliedBy(layers, { ...rules, remedy: REMEDY });
  } catch (error) {
    throw new SettingsError(asError(error).message);
  }
  // Programs copy their settings into the environment.
  for (const [name, { value, secret }] of supply) {
    if (!loadsCode(name, value)) continue;
    throw new SettingsError(
      `${secret.path} has a key for ${name}, which can change the program that runs. Rename it, or set a prefix.`,
    );
  }
  return supply;
}
