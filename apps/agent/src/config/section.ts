/** The spellings that Vault's agent accepts for blocks, file modes, commands and signals. */

import { TIMER_MS_MAX } from "@strongroom/client/http";
import type { HclNode, HclObject, Position } from "@strongroom/hcl";
import { ConfigError, ObjectReader } from "@strongroom/hcl/config";
import { isSignal, PERMISSION_BITS, shellCommand } from "@strongroom/os";

/** What the reading of a configuration has found, besides its values. */
export class Notes {
  readonly warnings: string[] = [];
  readonly mistakes: ConfigError[] = [];
  /** `block` is a path such as `auto_auth.method`, and `where` the block's name in messages. */
  readonly unknownKeys: { block: string; where: string; key: string; at: Position }[] = [];
  /** The keys that readers have asked for, by the paths of their blocks. */
  readonly knownKeys: Map<string, Set<string>> = new Map();
}

/**
 * Reads one block of an agent's configuration. No method throws: a mistake is noted, and its key counts as not set, so
 * that one reading finds all mistakes.
 */
export class Section {
  readonly position: Position;
  readonly #reader: ObjectReader;
  readonly #object: HclObject;
  readonly #name: string;
  readonly #path: string;
  readonly #notes: Notes;
  #isSkipped = false;

  constructor(object: HclObject, { name, path }: { readonly name: string; readonly path: string }, notes: Notes) {
    this.position = object.at;
    this.#reader = new ObjectReader(object, name, notes.warnings);
    this.#object = object;
    this.#name = name;
    this.#path = path;
    this.#notes = notes;
  }

  boolean(key: string): boolean | undefined {
    return this.#ask(key, () => this.#reader.boolean(key));
  }

  integer(key: string, min: number, max: number): number | undefined {
    return this.#ask(key, () => this.#reader.integer(key, min, max));
  }

  durationMs(key: string): number | undefined {
    return this.#ask(key, () => this.#reader.durationMs(key));
  }

  texts(key: string): readonly string[] | undefined {
    return this.#ask(key, () => this.#reader.texts(key));
  }

  choice<const T extends string>(key: string, choices: readonly T[]): T | undefined {
    return this.#ask(key, () => this.#reader.choice(key, choices));
  }

  node(key: string): HclNode | undefined {
    return this.#ask(key, () => this.#reader.node(key));
  }

  sections(key: string): readonly HclObject[] {
    return this.#ask(key, () => this.#reader.sections(key)) ?? [];
  }

  /** The position of `key`, until the key is read. */
  at(key: string): Position | undefined {
    return this.#reader.at(key);
  }

  /** Reads all blocks named `key` with `read`, and refuses the keys that it leaves. */
  each<T>(key: string, read: (section: Section) => T): T[] {
    return this.sections(key).map((body) => this.#read(body, { key }, read));
  }

  /** Reads the blocks named `key` as one, since several files may each give a part of it. */
  merged<T>(key: string, read: (section: Section) => T): T {
    const bodies = this.sections(key);
    const entries = bodies.flatMap((body) => body.entries);
    return this.#read({ kind: "object", entries, at: bodies[0]?.at ?? this.position }, { key }, read);
  }

  /** Like `merged`, but returns undefined if there is no such block. */
  optional<T>(key: string, read: (section: Section) => T): T | undefined {
    return this.#ask(key, () => this.at(key)) === undefined ? undefined : this.merged(key, read);
  }

  /** Reads blocks in both spellings: `key "TYPE" { … }` and `key { type = "TYPE" … }`. */
  typed<T>(key: string, read: (section: Section, type: string) => T): T[] {
    return this.sections(key).flatMap((body) => {
      if (body.entries.some((entry) => entry.key === "type")) {
        return [this.#read(body, { key }, (section) => read(section, section.required("type").toLowerCase()))];
      }
      if (
        body.entries.length === 0 ||
        !body.entries.every((entry) => entry.key !== "config" && isNested(entry.value))
      ) {
        this.report(`${key} needs a type: ${key} "…" { … }`, body.at);
        return [];
      }
      const labels = new ObjectReader(body, key, []);
      return body.entries.flatMap(({ key: label }) =>
        (this.#ask(key, () => labels.sections(label)) ?? []).map((inner) =>
          this.#read(inner, { key, label }, (section) => read(section, (section.text("type") ?? label).toLowerCase())),
        ),
      );
    });
  }

  /** Reads blocks of the form `key "LABEL" { … }`. */
  labelled<T>(key: string, read: (section: Section, label: string) => T): T[] {
    return (this.#ask(key, () => this.#reader.blocks(key)) ?? []).map(({ label, body }) =>
      this.#read(body, { key, label }, (section) => read(section, label)),
    );
  }

  isBlock(key: string): boolean {
    return this.#object.entries.some((entry) => entry.key === key && isNested(entry.value));
  }

  /** Reads a string. An empty one, as generators leave it, counts as not set. */
  text(key: string): string | undefined {
    return this.#ask(key, () => this.#reader.string(key)) || undefined;
  }

  /** Returns an empty text if the key is missing. */
  required(key: string): string {
    const mistakes = this.#notes.mistakes.length;
    const text = this.text(key);
    if (text === undefined && mistakes === this.#notes.mistakes.length) this.fail(`needs ${key}`);
    return text ?? "";
  }

  /** Reads a duration for a timer. Zero counts as not set, as in Vault. */
  delayMs(key: string): number | undefined {
    return Math.min(this.durationMs(key) ?? 0, TIMER_MS_MAX) || undefined;
  }

  /** Reads a file mode: a string of octal digits, or a number such as 0640 in HCL and 416 in JSON. */
  mode(key: string): number | undefined {
    const node = this.node(key);
    if (node === undefined || (node.kind === "string" && node.value === "")) return undefined;
    if (node.kind === "string" && /^[0-7]{1,4}$/.test(node.value)) return Number.parseInt(node.value, 8) || undefined;
    if (node.kind === "number" && Number.isInteger(node.value) && node.value >= 0 && node.value <= PERMISSION_BITS) {
      return node.value || undefined;
    }
    return this.report(`${key} must be a file mode such as "0640"`, node.at);
  }

  /** Reads a program and its arguments. A single string with white space is a command line for the shell. */
  command(key: string): readonly string[] | undefined {
    const node = this.node(key);
    if (node === undefined) return undefined;
    const words = this.#ask(key, () => (node.kind === "list" ? node.items : [node]).map((item) => wordOf(key, item)));
    if (words === undefined) return undefined;
    const [first = ""] = words;
    if (first.trim() === "") return undefined;
    return words.length === 1 && /\s/.test(first) ? shellCommand(first) : words;
  }

  signal(key: string): NodeJS.Signals | undefined {
    const at = this.at(key);
    const name = this.text(key)?.toUpperCase();
    if (name === undefined || isSignal(name)) return name;
    return this.report(`${key} must be a signal such as SIGHUP`, at);
  }

  /** Accepts keys that change nothing here, without a warning. */
  skip(...keys: readonly string[]): void {
    for (const key of keys) this.node(key);
  }

  /** Accepts the remaining keys of a block that cannot be used anyway. */
  skipAll(): void {
    this.#isSkipped = true;
  }

  /** Accepts keys of Vault that have no effect, each with a warning that says what the agent does instead. */
  ignore(keys: Readonly<Record<string, string>>): void {
    this.#reader.ignore(keys);
  }

  /** Notes a mistake for each of these keys that is present, with the reason. */
  refuse(keys: Readonly<Record<string, string>>): void {
    for (const [key, reason] of Object.entries(keys)) this.#ask(key, () => this.#reader.refuse({ [key]: reason }));
  }

  warn(at: Position, text: string): void {
    this.#reader.warn(at, text);
  }

  /** Notes a mistake. */
  report(message: string, at?: Position): undefined {
    this.#notes.mistakes.push(new ConfigError(message, at));
  }

  /** Notes a mistake of the whole block. `problem` continues a sentence that begins with the block's name. */
  fail(problem: string): undefined {
    this.report(`${this.#name} ${problem}`, this.position);
  }

  /** Notes the keys that were not read. */
  finish(): void {
    if (this.#isSkipped) return;
    for (const { key, at } of this.#object.entries) {
      if (this.at(key) === at) this.#notes.unknownKeys.push({ block: this.#path, where: this.#name, key, at });
    }
  }

  #ask<T>(key: string, read: () => T): T | undefined {
    const { knownKeys, mistakes } = this.#notes;
    knownKeys.set(this.#path, (knownKeys.get(this.#path) ?? new Set<string>()).add(key));
    try {
      return read();
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      mistakes.push(error);
      return undefined;
    }
  }

  #read<T>(body: HclObject, { key, label }: { key: string; label?: string }, read: (section: Section) => T): T {
    const name = label === undefined ? key : `${key} ${JSON.stringify(label)}`;
    const section = new Section(body, { name, path: this.#path ? `${this.#path}.${key}` : key }, this.#notes);
    const result = read(section);
    section.finish();
    return result;
  }
}

function wordOf(key: string, node: HclNode): string {
  if (node.kind === "string" || node.kind === "number") return String(node.value);
  throw new ConfigError(`${key} must be a string or a list of strings`, node.at);
}

function isNested(node: HclNode): boolean {
  return node.kind === "object" || node.kind === "list";
}
