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
