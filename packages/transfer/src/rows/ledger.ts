/**
 * The destination's ledger of one kind, such as the tokens (ADR 84). It tells what is there already, so only changes are
 * sent. What it names, and this import neither puts nor keeps, is ended there.
 */
import { createHash } from "node:crypto";
import { forEachAtOnce } from "../at-once.ts";
import { refusalReason } from "../failures.ts";
import { type Body, put, strings } from "../import/kind.ts";
import type { RowContext } from "./row-importer.ts";
import type { Tally } from "./tally.ts";

/** The server takes 250 items in one command of at most 8 MiB. */
const ITEMS_PER_REQUEST = 250;
const CHARACTERS_PER_REQUEST = 1_000_000;
const REQUESTS_AT_ONCE = 3;

export interface Moved {
  /** It is unique within the kind, and no secret. */
  readonly name: string;
  /** The path of its namespace. */
  readonly namespace: string;
  readonly digest: string;
  /** Returns the members of the item. It is called only if the item must be sent. */
  body(): Body;
}

/** `ended`: its client was offboarded here, or it has ended here outside of a rehearsal. */
export type Outcome = "here" | "ended" | { readonly refusal: string };

export function digestOf(...contents: readonly unknown[]): string {
  return createHash("sha256").update(JSON.stringify(contents)).digest("base64url").slice(0, 22);
}

/** Counts an outcome. `name` is shown with a gap. */
export function count(tally: Tally, what: string, name: string, outcome: Outcome): void {
  if (outcome === "here") tally.copied(what);
  else if (outcome === "ended") tally.left(what, "they have ended here since an earlier import");
  else tally.gap(what, name, outcome.refusal);
}

type Context = Pick<RowContext, "plans" | "run" | "snapshot">;

export class Ledger {
  readonly #context: Context;
  readonly #kind: string;
  /** The digests by name; null for what stays ended here. */
  readonly #known = new Map<string, string | null>();
  readonly #kept = new Set<string>();

  private constructor(context: Context, kind: string) {
    this.#context = context;
    this.#kind = kind;
  }

  /** `kind` is the last segment of the endpoint. A plan has no open move, so its ledger is empty. Throws `RemoteError`. */
  static async read(context: Context, kind: string): Promise<Ledger> {
    const ledger = new Ledger(context, kind);
    for (let after = context.plans ? undefined : ""; after !== undefined; ) {
      const page = await put(context.run.target, "sys/move/ledger", { kind, after });
      for (const [name, digest] of page["entries"] as [string, string | null][]) ledger.#known.set(name, digest);
      after = (page["next"] as string) || undefined;
    }
    return ledger;
  }

  /** True if an earlier import has brought it, and it has not ended here. */
  has(name: string): boolean {
    return typeof this.#known.get(name) === "string";
  }

  /** Leaves it as it is here, if it is. */
  keep(name: string): void {
    if (this.#known.has(name)) this.#kept.add(name);
  }

  keepBelow(prefix: string): void {
    for (const name of this.#known.keys()) if (name.startsWith(prefix)) this.#kept.add(name);
  }

  /** Sends the items that have changed, in any order, and reports the outcome of each. Throws if the server is unavailable. */
  async put<T extends Moved>(items: Iterable<T>, report: (item: T, outcome: Outcome) => void): Promise<void> {
    const settle = (item: T, outcome: Outcome): void => {
      if (typeof outcome === "string") this.keep(item.name);
      report(item, outcome);
    };
    await forEachAtOnce(
      this.#batches(items, settle),
      async (batch) => {
        const path = `${batch[0]?.item.namespace}sys/move/${this.#kind}`;
        const outcomeOf = await this.#send(path, `"items":[${batch.map(({ json }) => json).join()}]`);
        for (const { item } of batch) settle(item, outcomeOf(item.name));
      },
      REQUESTS_AT_ONCE,
    );
  }

  /** Ends all that is not kept, by ascending `rank`. What stays is a gap of the tally. Throws if the server is unavailable. */
  async endRest(tally: Tally, what: string, rank: (name: string) => number = () => 0): Promise<void> {
    const rest = [...this.#known.keys()].filter((name) => !this.#kept.has(name)).sort((a, b) => rank(a) - rank(b));
    for (let at = 0; at < rest.length; at += ITEMS_PER_REQUEST) {
      const names = rest.slice(at, at + ITEMS_PER_REQUEST);
      const outcomeOf = await this.#send("sys/move/end", `"kind":"${this.#kind}","names":${JSON.stringify(names)}`);
      for (const name of names) {
        const outcome = outcomeOf(name);
        if (typeof outcome !== "string") tally.gap(what, name, `they must end here, but ${outcome.refusal}`);
      }
    }
  }

  /** Each batch belongs to one namespace. */
  async *#batches<T extends Moved>(
    items: Iterable<T>,
    settle: (item: T, outcome: Outcome) => void,
  ): AsyncGenerator<readonly { readonly item: T; readonly json: string }[]> {
    let [batch, characters]: [{ item: T; json: string }[], number] = [[], 0];
    for (const item of items) {
      const known = this.#known.get(item.name);
      if (this.#context.plans || known === null || known === item.digest) {
        settle(item, known === null ? "ended" : "here");
        continue;
      }
      const json = JSON.stringify({ name: item.name, digest: item.digest, ...item.body() });
      const isFull = batch.length === ITEMS_PER_REQUEST || characters + json.length > CHARACTERS_PER_REQUEST;
      if (batch.length > 0 && (isFull || batch[0]?.item.namespace !== item.namespace)) {
        yield batch;
        [batch, characters] = [[], 0];
      }
      batch.push({ item, json });
      characters += json.length;
    }
    if (batch.length > 0) yield batch;
  }

  /** `members` is JSON without the braces. A refusal of the request is that of each item. */
  async #send(path: string, members: string): Promise<(name: string) => Outcome> {
    const { run, snapshot } = this.#context;
    try {
      const body = `{"snapshot_index":${snapshot.index},${members}}`;
      const { json } = await run.target.call({ method: "PUT", path, body });
      const ended = new Set(strings(json?.data?.["ended"]));
      const refusals = new Map(Object.entries(json?.data?.["refused"] as Record<string, string>));
      return (name) => {
        const refusal = refusals.get(name);
        return refusal === undefined ? (ended.has(name) ? "ended" : "here") : { refusal };
      };
    } catch (error) {
      const refusal = refusalReason(error);
      return () => ({ refusal });
    }
  }
}
