/** The `seal` blocks of a configuration: the key services that unseal the node, in the order in which they are tried. */

import { ConfigError, ObjectReader } from "@strongroom/hcl/config";
import { KEY_SERVICE_KINDS } from "@strongroom/seal";

export interface KeyServiceConfig {
  readonly type: string;
  readonly name: string;
  /** A disabled service only decrypts what it encrypted before; a change of the seal leaves it out. */
  readonly disabled: boolean;
  /** The settings as written in the configuration, without those from the environment. */
  readonly settings: Readonly<Record<string, string>>;
}

export interface NodeSealConfig {
  /** Empty for a node that is unsealed with key shares. */
  readonly keyServices: readonly KeyServiceConfig[];
  /** True if there is a `seal "shamir"` beside key services: then enough recovery keys open the cluster too. */
  readonly sharesOpen: boolean;
}

const PRIORITY_MAX = 1000;

/** Reads the `seal` blocks. Throws `ConfigError` for a mistake. */
export function readSeal(reader: ObjectReader, warnings: string[]): NodeSealConfig {
  const found: (KeyServiceConfig & { readonly priority: number })[] = [];
  let shamir = false;
  for (const { label, body, at } of reader.blocks("seal")) {
    const seal = new ObjectReader(body, `seal ${JSON.stringify(label)}`, warnings);
    const disabled = seal.boolean("disabled") ?? false;
    const priority = seal.integer("priority", 1, PRIORITY_MAX) ?? PRIORITY_MAX;
    const name = seal.string("name") ?? label;
    if (label === "shamir") {
      shamir ||= !disabled;
      seal.finish();
      continue;
    }
    const kind = KEY_SERVICE_KINDS.get(label);
    if (kind === undefined) {
      const known = ["shamir", ...KEY_SERVICE_KINDS.keys()].join(", ");
      throw new ConfigError(`seal ${JSON.stringify(label)} is not supported; use one of ${known}`, at);
    }
    if (!/^[\w.-]{1,64}$/.test(name))
      throw new ConfigError("the name of a seal has up to 64 letters, digits, dots, hyphens and underscores", at);
    if (!disabled && found.some((other) => !other.disabled && other.name === name))
      throw new ConfigError(`two seals are named ${JSON.stringify(name)}; give each a name of its own`, at);
    const settings: Record<string, string> = {};
    for (const key of Object.keys(kind.settings)) {
      const value = seal.string(key);
      if (value !== undefined) settings[key] = value;
    }
    seal.finish();
    found.push({ type: label, name, disabled, settings, priority });
  }
  const keyServices = found
    .sort((a, b) => a.priority - b.priority)
    .map(({ type, name, disabled, settings }) => ({ type, name, disabled, settings }));
  return { keyServices, sharesOpen: shamir && keyServices.some(({ disabled }) => !disabled) };
}
