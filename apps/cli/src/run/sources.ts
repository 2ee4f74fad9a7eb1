/** Turns the arguments PATH, FOLDER/ and NAME=PATH#KEY of `run`, and the references of its files, into variables. */

import type { ReportedValues } from "@strongroom/delivery";
import { fitsVariable } from "@strongroom/delivery/host";
import { distinctVariables, loadsCodeHere } from "@strongroom/os";
import { asError, present } from "@strongroom/runtime";
import {
  byRank,
  checkVariableName,
  keyVariables,
  type LayerOptions,
  type NamedValues,
  type Offer,
  offersOf,
  rankOfKeys,
  type Supplied,
  variableText,
} from "@strongroom/variables";
import { isTemporary, LocalError, RemoteError } from "../errors.ts";
import { fullPath } from "../http/kv-path.ts";
import { pathArgument } from "../input/path-arguments.ts";
import { TOO_LONG } from "./run-program.ts";

export type Variables = ReadonlyMap<string, string>;
/** The variables, each with the secret that it comes from. */
export type Supply = ReadonlyMap<string, Supplied<string, ReportedValues>>;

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

export interface SourceOptions extends LayerOptions {
  /** The program gets NAME_FILE instead of NAME. */
  readonly files?: boolean | undefined;
  /** A named key that is missing sets no variable, and is no error. */
  readonly allowsMissingKeys?: boolean | undefined;
}

/** Returns the secret of a source, or all secrets of a folder. */
type Read = (source: Source) => Promise<readonly ReportedValues[]>;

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
export async function variablesFrom(read: Read, sources: readonly Source[], options: SourceOptions): Promise<Supply> {
  const inFolders: (readonly NamedValues[])[] = [];
  const reads = sources.map(async (source, at) => {
    const secrets = await read(source);
    if (source.single !== undefined)
      return offerOfKey(present(secrets[0], "a missing secret is an error"), source.single, at, options);
    if (isFolder(source)) inFolders[at] = secrets;
    return offersOf({ secrets, isFolder: isFolder(source) }, { at, of: sources.length }, options);
  });
  const found = await Promise.all(reads).catch(async (first: unknown) => {
    throw (await unresolved(sources, reads)) ?? first;
  });
  // A secret that is added to one folder must not replace a variable of another, unless the user has asked for that.
  if (options.override !== true) keyVariables(inFolders.flat(), options, CLASH_OF_FOLDERS);
  const vetted = sources.flatMap((source, at) => {
    const offers = found[at] ?? [];
    if (source.single !== undefined) return offers;
    refuseCode(valuesIn(offers.filter(([, { rank }]) => rank >= 0)), source.text, sources, options);
    // Only the key that was named may set such a variable, whatever the order of the sources.
    return offers.filter(([name, { value }]) => !isCode(name, value, options));
  });
  const supply = distinctVariables(byRank(vetted));
  if (options.files === true || [...supply].every(([name, { value }]) => fitsVariable(name, value))) return supply;
  throw new LocalError(TOO_LONG);
}

export function valuesIn(supply: Iterable<readonly [string, Supplied]>): Variables {
  return distinctVariables(Array.from(supply, ([name, { value }]) => [name, value] as const));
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

function offerOfKey(
  secret: ReportedValues,
  { name, key }: NonNullable<Source["single"]>,
  at: number,
  { allowsMissingKeys }: SourceOptions,
): readonly Offer<ReportedValues>[] {
  const { data, path } = secret;
  if (Object.hasOwn(data, key)) return [[name, { value: variableText(name, data[key]), secret, rank: rankOfKeys(at) }]];
  if (allowsMissingKeys === true) return [];
  throw new LocalError(`${path} has no key ${JSON.stringify(key)}.`);
}

/** Returns an error that names each failed reference with its line. An outage is not the fault of a line. */
async function unresolved(sources: readonly Source[], reads: readonly Promise<unknown>[]): Promise<Error | undefined> {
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
