/** Turns the arguments PATH, FOLDER/ and NAME=PATH#KEY of `run`, and the references of its files, into variables. */

import { fitsVariable } from "@strongroom/delivery/host";
import { distinctVariables, loadsCodeHere } from "@strongroom/os";
import { asError, present } from "@strongroom/runtime";
import {
  checkVariableName,
  keyVariables,
  type NamedValues,
  type VariableNames,
  valueVariables,
  variablesOf,
  variableText,
} from "@strongroom/variables";
import { isTemporary, LocalError, RemoteError } from "../errors.ts";
import { fullPath } from "../http/kv-path.ts";
import { pathArgument } from "../input/path-arguments.ts";
import { TOO_LONG } from "./run-program.ts";

export type Variables = ReadonlyMap<string, string>;

const SINGLE_KEY = /^([^/=#]+)=(.+)#([^#]+)$/s;
const CLASH_OF_FOLDERS = "Rename one key, or give -override to let the later folder apply.";

export interface Source {
  /** The source as it was written. A cache is bound to these texts. */
  readonly text: string;
  readonly path: string;
  /** Set if one key is passed under a name of its own. */
  readonly single: { readonly name: string; readonly key: string } | undefined;
  /** Default: the current version. */
  readonly version?: number | undefined;
  /** The file and line of a reference. */
  readonly place?: string;
}

export interface SourceOptions extends VariableNames {
  /** The program gets NAME_FILE instead of NAME. */
  readonly files?: boolean | undefined;
  /** A later folder replaces the variables of an earlier one. */
  readonly override?: boolean | undefined;
}

/** Returns the secret of a source, or all secrets of a folder. */
type Read = (source: Source) => Promise<readonly NamedValues[]>;

export function isFolder({ path, single }: Source): boolean {
  return single === undefined && path.endsWith("/");
}

/** Parses an argument PATH or NAME=PATH#KEY. Throws `LocalError`. */
export function sourceOf(text: string): Source {
  const [, name, path = text, key = ""] = SINGLE_KEY.exec(text) ?? [];
  const single = name === undefined ? undefined : { name: checkVariableName(name), key };
  return { text, path: fullPath(pathArgument(path, single === undefined ? "folder" : "name"), undefined), single };
}

/**
 * Reads the secrets that `sources` name as variables. Throws `RemoteError` if a read fails, and `LocalError` for an
 * unusable source or key.
 */
export async function variablesFrom(
  read: Read,
  sources: readonly Source[],
  options: SourceOptions,
): Promise<Variables> {
  const inFolders: (readonly NamedValues[])[] = [];
  const defaults: Variables[] = [];
  const reads = sources.map(async (source, i) => {
    const secrets = await read(source);
    defaults[i] = valueVariables(source.single === undefined ? secrets : [], options);
    if (!isFolder(source)) return variablesIn(present(secrets[0], "a missing secret is an error"), source, options);
    inFolders[i] = secrets;
    return keyVariables(secrets, options);
  });
  const found = await Promise.all(reads).catch(async (first: unknown) => {
    throw (await unresolved(sources, reads)) ?? first;
  });
  // A secret that is added to one folder must not replace a variable of another, unless the user has asked for that.
  if (options.override !== true) keyVariables(inFolders.flat(), options, CLASH_OF_FOLDERS);
  const named = namedIn(sources);
  const vetted = sources.flatMap((source, i) => {
    const own = [...(options.override === true ? (defaults[i] ?? []) : []), ...(found[i] ?? [])];
    if (source.single !== undefined) return own;
    refuseCode(new Map(own), source.text, sources, options);
    // Only the key that was named may set such a variable, whatever the order of the sources.
    return own.filter(([name, value]) => !(named.has(name) && isCode(name, value, options)));
  });
  const fallbacks = defaults.flatMap((each) => [...each]).filter(([name, value]) => !isCode(name, value, options));
  const variables = distinctVariables([...fallbacks, ...vetted]);
  if (options.files === true || [...variables].every(([name, value]) => fitsVariable(name, value))) return variables;
  throw new LocalError(TOO_LONG);
}

/**
 * Throws `LocalError` for a variable that can make the program run other code, unless one of `sources` names it. `origin`
 * says where the variables come from.
 */
export function refuseCode(
  variables: Variables,
  origin: string,
  sources: readonly Source[],
  options: SourceOptions,
): void {
  const named = namedIn(sources);
  for (const [name, value] of variables) {
    if (named.has(name) || !isCode(name, value, options)) continue;
    const path = sources.some(({ text }) => text === origin) ? origin.replace(/\/$/, "/SECRET") : "PATH";
    throw new LocalError(
      `${origin} has a key for ${name}, which can change the program that runs. Use -prefix, or accept it by adding ${name}=${path}#KEY.`,
    );
  }
}

function variablesIn({ data, path }: NamedValues, source: Source, options: SourceOptions): Variables {
  if (source.single === undefined) return variablesOf(data, options);
  const { name, key } = source.single;
  if (!Object.hasOwn(data, key)) throw new LocalError(`${path} has no key ${JSON.stringify(key)}.`);
  return new Map([[name, variableText(name, data[key])]]);
}

/** Returns an error that names each failed reference with its line. An outage is not the fault of a line. */
async function unresolved(
  sources: readonly Source[],
  reads: readonly Promise<Variables>[],
): Promise<Error | undefined> {
  if (sources.every(({ place }) => place === undefined)) return undefined;
  const failures = (await Promise.allSettled(reads)).flatMap((result, i) => {
    if (result.status === "fulfilled" || isTemporary(result.reason)) return [];
    const { place, single } = sources[i] as Source;
    const error = asError(result.reason);
    return {
      error,
      text: `${place === undefined ? "" : `${place}: cannot resolve ${single?.name}: `}${error.message}`,
    };
  });
  if (failures.length === 0) return undefined;
  const message = failures.map(({ text }) => text).join("\n");
  const refusal = failures.map(({ error }) => error).find((error) => error instanceof RemoteError);
  return refusal === undefined ? new LocalError(message) : new RemoteError(message, refusal.status, { cause: refusal });
}

function namedIn(sources: readonly Source[]): ReadonlySet<string> {
  return new Set(sources.flatMap(({ single }) => single?.name ?? []));
}

function isCode(name: string, value: string, { files }: SourceOptions): boolean {
  return loadsCodeHere(files === true ? `${name}_FILE` : name, value);
}
