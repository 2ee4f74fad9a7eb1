/** The spellings that Vault's agent accepts for blocks, file modes, commands and signals. */
import { constants } from "node:os";
import { TIMER_MS_MAX } from "@strongroom/client/http";
import type { HclNode, HclObject, Position } from "@strongroom/hcl";
import { ConfigError, ObjectReader } from "@strongroom/hcl/config";

/** Reads one block of an agent's configuration. Every method throws `ConfigError`. */
export class Section extends ObjectReader {
  readonly position: Position;
  readonly #object: HclObject;
  readonly #name: string;
  readonly #warnings: string[];

  constructor(object: HclObject, name: string, warnings: string[]) {
    super(object, name, warnings);
    this.position = object.at;
    this.#object = object;
    this.#name = name;
    this.#warnings = warnings;
  }

  /** Reads all blocks named `key` with `read`, and refuses the keys that it leaves. */
  each<T>(key: string, read: (section: Section) => T): T[] {
    return this.sections(key).map((body) => this.#read(body, key, read));
  }

  /** Reads the blocks named `key` as one, since several files may each give a part of it. */
  merged<T>(key: string, read: (section: Section) => T): T {
    const bodies = this.sections(key);
    const entries = bodies.flatMap((body) => body.entries);
    return this.#read({ kind: "object", entries, at: bodies[0]?.at ?? this.position }, key, read);
  }

  /** Like `merged`, but returns undefined if there is no such block. */
  optional<T>(key: string, read: (section: Section) => T): T | undefined {
    return this.at(key) === undefined ? undefined : this.merged(key, read);
  }

  /** Reads blocks in both spellings: `key "TYPE" { … }` and `key { type = "TYPE" … }`. */
  typed<T>(key: string, read: (section: Section, type: string) => T): T[] {
    return this.sections(key).flatMap((body) => {
      if (body.entries.some((entry) => entry.key === "type")) {
        return [this.#read(body, key, (section) => read(section, section.required("type").toLowerCase()))];
      }
      if (
        body.entries.length === 0 ||
        !body.entries.every((entry) => entry.key !== "config" && isNested(entry.value))
      ) {
        throw new ConfigError(`${key} needs a type: ${key} "…" { … }`, body.at);
      }
      const labels = new ObjectReader(body, key, this.#warnings);
      return body.entries.flatMap(({ key: label }) =>
        labels
          .sections(label)
          .map((inner) =>
            this.#read(inner, `${key} ${JSON.stringify(label)}`, (section) =>
              read(section, (section.text("type") ?? label).toLowerCase()),
            ),
          ),
      );
    });
  }

  /** Reads blocks of the form `key "LABEL" { … }`. */
  labelled<T>(key: string, read: (section: Section, label: string) => T): T[] {
    return this.blocks(key).map(({ label, body }) =>
      this.#read(body, `${key} ${JSON.stringify(label)}`, (section) => read(section, label)),
    );
  }

  isBlock(key: string): boolean {
    return this.#object.entries.some((entry) => entry.key === key && isNested(entry.value));
  }

  /** Reads a string. An empty one, as generators leave it, counts as not set. */
  text(key: string): string | undefined {
    return this.string(key) || undefined;
  }

  required(key: string): string {
    return this.text(key) ?? this.fail(`needs ${key}`);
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
    if (node.kind === "number" && Number.isInteger(node.value) && node.value >= 0 && node.value <= 0o777) {
      return node.value || undefined;
    }
    throw new ConfigError(`${key} must be a file mode such as "0640"`, node.at);
  }

  /** Reads a program and its arguments. A single string with white space is a command line for the shell. */
  command(key: string): readonly string[] | undefined {
    const node = this.node(key);
    if (node === undefined) return undefined;
    const words = (node.kind === "list" ? node.items : [node]).map((item) => wordOf(key, item));
    const [first = ""] = words;
    if (first.trim() === "") return undefined;
    return words.length === 1 && /\s/.test(first) ? ["/bin/sh", "-c", first] : words;
  }

  signal(key: string): NodeJS.Signals | undefined {
    const at = this.at(key);
    const name = this.text(key)?.toUpperCase();
    if (name === undefined || Object.hasOwn(constants.signals, name)) return name as NodeJS.Signals | undefined;
    throw new ConfigError(`${key} must be a signal such as SIGHUP`, at);
  }

  /** Accepts keys that change nothing here, without a warning. */
  skip(...keys: readonly string[]): void {
    for (const key of keys) this.node(key);
  }

  /** Throws an error about the whole block. `problem` continues a sentence that begins with the block's name. */
  fail(problem: string): never {
    throw new ConfigError(`${this.#name} ${problem}`, this.position);
  }

  #read<T>(body: HclObject, name: string, read: (section: Section) => T): T {
    const section = new Section(body, name, this.#warnings);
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
