/**
 * Reads one object of a configuration tree: the caller reads each known key with its type, and `finish` then rejects
 * the rest. A misspelt key prevents the start instead of being ignored.
 */
import { parseDurationMs } from "@strongroom/runtime";
import type { HclEntry, HclNode, HclObject, Position } from "../tree.ts";
import { ConfigError } from "./config-error.ts";

export interface Block {
  readonly label: string;
  readonly body: HclObject;
  readonly at: Position;
}

export class ObjectReader {
  /** The block's name in messages: `listener "tcp"`. */
  readonly where: string;
  readonly #entries: Map<string, HclEntry[]>;
  readonly #warnings: string[];

  /** Warnings are added to `warnings`. */
  constructor(object: HclObject, where: string, warnings: string[]) {
    this.where = where;
    this.#warnings = warnings;
    this.#entries = Map.groupBy(object.entries, ({ key }) => key);
  }

  string(key: string): string | undefined {
    const node = this.node(key);
    if (node === undefined) return undefined;
    if (node.kind === "number") return String(node.value);
    if (node.kind !== "string") throw new ConfigError(`${key} must be a string`, node.at);
    return node.value;
  }

  boolean(key: string): boolean | undefined {
    const node = this.node(key);
    if (node === undefined) return undefined;
    if (node.kind === "boolean") return node.value;
    const text = node.kind === "string" || node.kind === "number" ? String(node.value) : "";
    if (["true", "1", "t"].includes(text.toLowerCase())) return true;
    if (["false", "0", "f"].includes(text.toLowerCase())) return false;
    throw new ConfigError(`${key} must be true or false`, node.at);
  }

  /** An integer from `min` to `max`, or its decimal string. */
  integer(key: string, min: number, max: number): number | undefined {
    const node = this.node(key);
    if (node === undefined) return undefined;
    const value =
      node.kind === "number"
        ? node.value
        : node.kind === "string" && /^-?\d{1,15}$/.test(node.value)
          ? Number(node.value)
          : Number.NaN;
    if (!Number.isInteger(value) || value < min || value > max) {
      throw new ConfigError(`${key} must be a whole number from ${min} to ${max}`, node.at);
    }
    return value;
  }

  /**
   * Reads a duration in milliseconds. Accepts a number of seconds, or a Go duration such as "90s", "1h30m" or "30d".
   */
  durationMs(key: string): number | undefined {
    const node = this.node(key);
    if (node === undefined) return undefined;
    const value =
      node.kind === "number" ? node.value * 1000 : node.kind === "string" ? parseDurationMs(node.value) : undefined;
    if (value === undefined || value < 0) {
      throw new ConfigError(`${key} must be a duration such as "90s" or "1h"`, node.at);
    }
    return value;
  }

  /** A list of strings. */
  strings(key: string): readonly string[] | undefined {
    const node = this.node(key);
    if (node === undefined) return undefined;
    if (node.kind !== "list") throw new ConfigError(`${key} must be a list of strings`, node.at);
    return node.items.map((item) => {
      if (item.kind !== "string") throw new ConfigError(`${key} must be a list of strings`, item.at);
      return item.value;
    });
  }

  /** A list of strings, or one comma-separated string. */
  texts(key: string): readonly string[] | undefined {
    if (this.#entries.get(key)?.[0]?.value.kind === "list") return this.strings(key);
    return this.string(key)
      ?.split(",")
      .map((text) => text.trim())
      .filter((text) => text !== "");
  }

  /** The string, number and boolean members of an object, as text, in order. */
  stringMap(key: string): ReadonlyMap<string, string> | undefined {
    const entries = this.#take(key);
    if (entries.length === 0) return undefined;
    const map = new Map<string, string>();
    for (const { value, at } of entries) {
      if (value.kind !== "object") throw new ConfigError(`${key} must be an object`, at);
      for (const item of value.entries) {
        if (item.value.kind === "object" || item.value.kind === "list")
          throw new ConfigError(`${key}.${item.key} must be a string`, item.at);
        map.set(item.key, String(item.value.value));
      }
    }
    return map;
  }

  /** Any value, for keys whose contents the caller interprets by itself. */
  node(key: string): HclNode | undefined {
    const entries = this.#take(key);
    const [, second] = entries;
    if (second !== undefined) throw new ConfigError(`${key} is given twice`, second.at);
    return entries[0]?.value;
  }

  /** `key "label" { … }`, in the order of the file. */
  blocks(key: string): readonly Block[] {
    const blocks: Block[] = [];
    for (const { value, at } of this.#take(key)) {
      for (const labelled of objectsOf(value, key)) {
        if (labelled.entries.length === 0) throw new ConfigError(`${key} needs a type: ${key} "…" { … }`, at);
        for (const entry of labelled.entries) {
          for (const body of objectsOf(entry.value, `${key} ${JSON.stringify(entry.key)}`)) {
            blocks.push({ label: entry.key, body, at: entry.at });
          }
        }
      }
    }
    return blocks;
  }

  /** `key { … }`, without a label. */
  sections(key: string): readonly HclObject[] {
    return this.#take(key).flatMap(({ value }) => objectsOf(value, key));
  }

  /** One of `choices`; case-insensitive. An empty text, as templates leave it, counts as not set. */
  choice<const T extends string>(key: string, choices: readonly T[]): T | undefined {
    const node = this.node(key);
    if (node === undefined) return undefined;
    const text = node.kind === "string" ? node.value.toLowerCase() : undefined;
    if (text === "") return undefined;
    const choice = choices.find((candidate) => candidate === text);
    if (choice === undefined) throw new ConfigError(`${key} must be one of ${choices.join(", ")}`, node.at);
    return choice;
  }

  /**
   * Ignores keys of Vault and OpenBao that have no effect, each with a warning that says what the program does instead.
   */
  ignore(keys: Readonly<Record<string, string>>): void {
    for (const [key, instead] of Object.entries(keys)) {
      const [entry] = this.#take(key);
      if (entry !== undefined) this.warn(entry.at, `${key} in ${this.where} has no effect: ${instead}`);
    }
  }

  /**
   * Rejects keys of Vault and OpenBao that operators rely on and the program does not support, each with the reason.
   * Throws `ConfigError`.
   */
  refuse(keys: Readonly<Record<string, string>>): void {
    for (const [key, reason] of Object.entries(keys)) {
      const [entry] = this.#take(key);
      if (entry !== undefined) throw new ConfigError(`${key} is not supported: ${reason}`, entry.at);
    }
  }

  warn(at: Position, text: string): void {
    this.#warnings.push(`line ${at.line}: ${text}`);
  }

  /** The position of `key`, if it is present; call it before the key is read. */
  at(key: string): Position | undefined {
    return this.#entries.get(key)?.[0]?.at;
  }

  /** Throws `ConfigError` if there is a key that was not read. */
  finish(): void {
    for (const [key, [entry]] of this.#entries) {
      throw new ConfigError(`${this.where} has no key ${JSON.stringify(key)}`, entry?.at);
    }
  }

  #take(key: string): readonly HclEntry[] {
    const entries = this.#entries.get(key) ?? [];
    this.#entries.delete(key);
    return entries;
  }
}

function objectsOf(node: HclNode, what: string): readonly HclObject[] {
  if (node.kind === "object") return [node];
  if (node.kind !== "list") throw new ConfigError(`${what} must be a block`, node.at);
  return node.items.flatMap((item) => objectsOf(item, what));
}
