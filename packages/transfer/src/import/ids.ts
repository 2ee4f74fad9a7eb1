/** Translates the accessors and IDs that the source has chosen into those of the destination. */
import type { Body } from "./kind.ts";

/** An accessor, or a UUID with the suffix that it has in a namespace of some servers. */
const ID = /auth_[\w-]{1,40}_[0-9a-f]{8}|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}(?:\.\w{5,6}\b)?/g;
/** The places in a policy where an ID means an object. Elsewhere it is part of a secret's name, which stays. */
const IN_POLICY = /\{\{[^{}]{1,500}\}\}|identity\/[^"\n{]{1,500}|group_ids[^[\]]{1,20}\[[^[\]]{1,5000}/g;
/** Fields that only look like references: a login finds its alias by the name, and clients know the role ID. */
const LITERAL = new Set(["name", "role_id", "client_id", "password", "metadata", "custom_metadata"]);

export class Ids {
  readonly #known: ReadonlySet<string>;
  readonly #forward = new Map<string, string>();
  readonly #backward = new Map<string, string>();

  /** `known`: all IDs of the source. */
  constructor(known: Iterable<string>) {
    this.#known = new Set(known);
  }

  pair({ source, target }: { readonly source: string; readonly target: string }): void {
    this.#forward.set(source, target);
    this.#backward.set(target, source);
  }

  get(source: unknown): string | undefined {
    return this.#forward.get(String(source));
  }

  /** True if the text names an object of the source by an ID that it does not have at the destination. */
  occurIn(text: string): boolean {
    return (text.match(ID) ?? []).some((id) => this.#known.has(id) && this.#forward.get(id) !== id);
  }

  /** Translates a policy, or a path that a policy names. */
  inPolicy(text: string, missing: string[] = []): string {
    return text.replace(IN_POLICY, (part) => this.#inText(part, missing));
  }

  backward(text: string): string {
    return text.replace(ID, (id) => this.#backward.get(id) ?? id);
  }

  /** An ID without a counterpart is `dropped` from a list. In a text it stays, and is `missing`. */
  translate(body: Body): {
    readonly body: Body;
    readonly dropped: readonly string[];
    readonly missing: readonly string[];
  } {
    const dropped: string[] = [];
    const missing: string[] = [];
    const element = (value: unknown): readonly unknown[] => {
      if (typeof value !== "string" || !this.#known.has(value)) return [value];
      const id = this.#forward.get(value);
      if (id === undefined) dropped.push(value);
      return id === undefined ? [] : [id];
    };
    const field = (name: string, value: unknown): unknown => {
      if (Array.isArray(value)) return value.flatMap(element);
      if (typeof value !== "string" || LITERAL.has(name)) return value;
      return name === "policy" ? this.inPolicy(value, missing) : this.#inText(value, missing);
    };
    const translated = Object.fromEntries(Object.entries(body).map(([name, value]) => [name, field(name, value)]));
    return { body: translated, dropped, missing };
  }

  #inText(text: string, missing: string[]): string {
    return text.replace(ID, (match) => {
      // What looks like a suffix may be the next word of a template.
      const id = this.#known.has(match) ? match : (match.split(".")[0] ?? "");
      if (this.#known.has(id) && !this.#forward.has(id)) missing.push(id);
      return (this.#forward.get(id) ?? id) + match.slice(id.length);
    });
  }
}
