/** Errors in the configuration, which keep a server or an agent from starting. */
import { StrongroomError } from "@strongroom/runtime";
import { parseHcl } from "../parse.ts";
import { HclError, type HclObject, type Position } from "../tree.ts";

/** The message includes the position, if there is one. */
export class ConfigError extends StrongroomError {
  readonly code = "bad_configuration";
  readonly at: Position | undefined;

  constructor(message: string, at?: Position) {
    super(at === undefined ? message : `line ${at.line}, column ${at.column}: ${message}`);
    this.at = at;
  }
}

/** Parses HCL or JSON. Throws `ConfigError`. */
export function parseConfigSource(source: string): HclObject {
  try {
    return parseHcl(source);
  } catch (error) {
    if (error instanceof HclError) throw new ConfigError(error.problem, error.at);
    throw error;
  }
}

/**
 * Parses several files and passes their trees to `interpret`. A `ConfigError` gets the name of its file. `locate` adds that
 * name to an error that `interpret` collects instead of throwing it.
 */
export function interpretSources<Config>(
  sources: readonly { readonly name: string; readonly source: string }[],
  interpret: (
    trees: readonly HclObject[],
    locate: (error: ConfigError) => ConfigError,
    sourceIndex: (error: ConfigError) => number,
  ) => Config,
): Config {
  const trees = sources.map(({ name, source }) => {
    try {
      return parseConfigSource(source);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      throw new ConfigError(`${name}: ${error.message}`);
    }
  });
  const sourceIndex = (error: ConfigError): number =>
    sources.length === 1 ? 0 : trees.findIndex((tree) => error.at !== undefined && holds(tree, error.at));
  const locate = (error: ConfigError): ConfigError => {
    const name = sources[sourceIndex(error)]?.name;
    return name === undefined ? error : new ConfigError(`${name}: ${error.message}`);
  };
  try {
    return interpret(trees, locate, sourceIndex);
  } catch (error) {
    throw error instanceof ConfigError ? locate(error) : error;
  }
}

/** True if `at` is the position object of anything within `node`. */
function holds(node: unknown, at: Position): boolean {
  if (node === at) return true;
  return typeof node === "object" && node !== null && Object.values(node).some((inner) => holds(inner, at));
}
