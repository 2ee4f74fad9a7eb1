/** The settings of one key service, from its `seal` in the configuration and from the environment. */
import { readFileSync } from "node:fs";
import { asError } from "@strongroom/runtime";
import { KeyServiceError } from "./errors.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

/** Where a setting comes from if not only from the configuration. */
interface SettingSource {
  /** The text of the reference. */
  readonly description?: string;
  /** A variable of this seal, which takes precedence over the configuration. */
  readonly seal?: string;
  /** Variables that other programs use too. They count if the configuration does not have the setting. */
  readonly shared?: readonly string[];
  readonly required?: true;
  /** The value must not stand in an argument, or in a join line. */
  readonly secret?: true;
  /** The value is the path of a file. */
  readonly file?: true;
}

/** The sources of a key service's settings, by name of the configuration key. */
export type SettingSources = Readonly<Record<string, SettingSource>>;

/**
 * Adds the environment to the settings of the configuration. If several seals are of one kind (`sole` is false), the
 * variables of a seal only fill in what is missing: else they would make all of them the same.
 */
export function withEnvironment(
  given: Readonly<Record<string, string>>,
  sources: SettingSources,
  { environment, sole }: { readonly environment: Environment; readonly sole: boolean },
): Readonly<Record<string, string>> {
  const settings: Record<string, string> = {};
  for (const [key, { seal, shared = [] }] of Object.entries(sources)) {
    const own = seal === undefined ? undefined : read(environment, seal);
    const configured = given[key] === "" ? undefined : given[key];
    const others = shared.map((name) => read(environment, name)).find((value) => value !== undefined);
    const value = (sole ? (own ?? configured) : (configured ?? own)) ?? others;
    if (value !== undefined) settings[key] = value;
  }
  return settings;
}

/** OpenBao's name of a variable takes precedence over Vault's. An empty variable counts as not set. */
function read(environment: Environment, name: string): string | undefined {
  const openBao = name.startsWith("VAULT_") ? environment[name.replace("VAULT_", "BAO_")] : undefined;
  return openBao || environment[name] || undefined;
}

/** Reads settings when they are needed, so that a file that appears or changes later takes effect. */
export class KeyServiceSettings {
  readonly #settings: Readonly<Record<string, string>>;
  readonly environment: Environment;

  constructor(settings: Readonly<Record<string, string>>, environment: Environment) {
    this.#settings = settings;
    this.environment = environment;
  }

  /** True if the setting is given, even if it refers to a file or variable that is missing. */
  has(key: string): boolean {
    return this.#settings[key] !== undefined;
  }

  /** The text, or what `file:///path` or `env://NAME` refers to, without white space around it. */
  text(key: string): string | undefined {
    const value = this.bytes(key);
    return value === undefined ? undefined : value.toString("utf8").trim() || undefined;
  }

  /** Returns the text of a setting. Throws `KeyServiceError` if the setting is missing. */
  required(key: string): string {
    const value = this.text(key);
    if (value === undefined) throw new KeyServiceError("misconfigured", `${key} is not set`);
    return value;
  }

  boolean(key: string): boolean {
    const value = this.text(key)?.toLowerCase() ?? "false";
    if (["true", "1", "t"].includes(value)) return true;
    if (["false", "0", "f"].includes(value)) return false;
    throw new KeyServiceError("misconfigured", `${key} must be true or false`);
  }

  /** Returns a setting like `text`, but with all its bytes. */
  bytes(key: string): Buffer | undefined {
    const value = this.#settings[key];
    if (value === undefined) return undefined;
    if (value.startsWith("env://")) return Buffer.from(this.environment[value.slice("env://".length)] ?? "");
    if (!value.startsWith("file://")) return Buffer.from(value);
    return this.file(value.slice("file://".length), key);
  }

  /** The content of the file at `path`, which `key` names. */
  file(path: string, key: string): Buffer {
    try {
      return readFileSync(path);
    } catch (thrown) {
      const cause = asError(thrown);
      throw new KeyServiceError("misconfigured", `${key} cannot be read: ${cause.message}`, { cause });
    }
  }
}
