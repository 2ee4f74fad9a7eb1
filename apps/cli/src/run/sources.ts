/** Turns the arguments PATH and NAME=PATH#KEY of `run` into variables. */
import { LocalError } from "../errors.ts";
import { fullPath } from "../http/kv-path.ts";
import { loadsCode } from "../output/code-variables.ts";
import { checkVariableName, type VariableNames, variablesOf, variableText } from "../output/variables.ts";

export type Variables = ReadonlyMap<string, string>;

const SINGLE_KEY = /^([^/=#]+)=(.+)#([^#]+)$/s;

export interface SourceOptions extends VariableNames {
  /** The program gets NAME_FILE instead of NAME. */
  readonly files?: boolean | undefined;
}

export interface SecretValues {
  /** The path of the API, such as `secret/data/app`. */
  readonly path: string;
  readonly data: Readonly<Record<string, unknown>>;
}

/**
 * Reads the secrets that `sources` name as variables. Throws `RemoteError` if a read fails, and `LocalError` for an
 * unusable source or key.
 */
export async function variablesFrom(
  read: (path: string) => Promise<SecretValues>,
  sources: readonly string[],
  options: SourceOptions,
): Promise<Variables> {
  const found = await Promise.all(
    sources.map(async (source) => {
      const [, name, path = "", key = ""] = SINGLE_KEY.exec(source) ?? [];
      if (name === undefined) return [...variablesOf((await read(fullPath(source, undefined))).data, options)];
      checkVariableName(name);
      const { data, path: origin } = await read(fullPath(path, undefined));
      if (!Object.hasOwn(data, key)) throw new LocalError(`${origin} has no key ${JSON.stringify(key)}.`);
      return [[name, variableText(name, data[key])] as const];
    }),
  );
  const named = namedIn(sources);
  const vetted = sources.flatMap((source, i) => {
    const variables = found[i] ?? [];
    if (SINGLE_KEY.test(source)) return variables;
    refuseCode(new Map(variables), source, sources, options);
    // Only the key that was named may set such a variable, whatever the order of the sources.
    return variables.filter(([name, value]) => !(named.has(name) && isCode(name, value, options)));
  });
  return new Map(vetted);
}

/**
 * Throws `LocalError` for a variable that can make the program run other code, unless one of `sources` names it. `origin`
 * says where the variables come from.
 */
export function refuseCode(
  variables: Variables,
  origin: string,
  sources: readonly string[],
  options: SourceOptions,
): void {
  const named = namedIn(sources);
  for (const [name, value] of variables) {
    if (named.has(name) || !isCode(name, value, options)) continue;
    throw new LocalError(
      `${origin} has a key for ${name}, which can change the program that runs. Use -prefix, or accept it by adding ${name}=${sources.includes(origin) ? origin : "PATH"}#KEY.`,
    );
  }
}

function namedIn(sources: readonly string[]): ReadonlySet<string> {
  return new Set(sources.flatMap((source) => SINGLE_KEY.exec(source)?.[1] ?? []));
}

function isCode(name: string, value: string, { files }: SourceOptions): boolean {
  return loadsCode(files === true ? `${name}_FILE` : name, value);
}
