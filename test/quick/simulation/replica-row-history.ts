/**
 * The requests that read by read set, the rows that they use, and the oracle of their responses. A response must be the
 * one that the log gives at the commit index of the request's arrival, or at its own state if that is newer. The oracle
 * replays the writes that took effect, and knows nothing of marks, bounds or caches.
 */
import { utf8 } from "@strongroom/runtime";
import { compareRevisions, KEY_KIND, type Mutation, makeKey, type Revision } from "@strongroom/storage";
import type { Choices } from "./choices.ts";
import { violated } from "./violation.ts";

export const TOKENS: readonly Uint8Array[] = ["t0", "t1"].map((name) => makeKey(KEY_KIND.token, utf8(name)));
/** No client writes it. Its last bytes are those of another secret, so the two share a slot. */
export const QUIET: Uint8Array = makeKey(KEY_KIND.barrier, utf8("quiet-slot"));
const WRITTEN = ["s0", "s1", "s2-slot"].map((name) => makeKey(KEY_KIND.barrier, utf8(name)));
export const SECRETS: readonly Uint8Array[] = [...WRITTEN, QUIET];
/** Each of its changes also writes `SETTING_EPOCH`. */
export const SETTING: Uint8Array = makeKey(KEY_KIND.barrier, utf8("setting"));
export const SETTING_EPOCH: Uint8Array = makeKey(KEY_KIND.epoch, utf8("setting"));

export const REFUSED = "refused";
export const ABSENT = "absent";

export interface RowRequest {
  readonly token: Uint8Array;
  /** Chooses a secret, together with the token's value. */
  readonly secret: number | "list";
}

/** The values in one state. Keys are the constants of this file. */
interface Rows {
  get(key: Uint8Array): string | undefined;
  list(): readonly (string | undefined)[];
}

interface Answered {
  readonly node: number;
  readonly request: RowRequest;
  readonly index: number;
  readonly response: string;
}

/** The handler of all requests. A second run may use other rows than the first. */
export function respond({ token, secret }: RowRequest, rows: Rows): string {
  const setting = rows.get(SETTING);
  const holder = rows.get(token);
  if (holder === undefined) return REFUSED;
  if (secret === "list") return rows.list().join();
  const value = rows.get(SECRETS[(secret + Number(holder.slice(1))) % SECRETS.length] as Uint8Array);
  return value === undefined ? ABSENT : `${value} for ${holder} under ${setting}`;
}

export class RowHistory {
  /** By the name of the command's own row, whose revision gives its place in the log. */
  readonly #writes = new Map<string, { readonly key: Uint8Array; readonly value: string | undefined }>();
  readonly #answered: Answered[] = [];

  /** Draws a change for the command that also writes the row `name`. */
  drawWrite(name: string, choices: Choices): readonly Mutation[] {
    const key = choices.chance(4) ? SETTING : choices.pick(choices.chance(25) ? TOKENS : WRITTEN);
    const value = choices.chance(25) ? undefined : name;
    this.#writes.set(name, { key, value });
    return (key === SETTING ? [key, SETTING_EPOCH] : [key]).map((each) =>
      value === undefined ? { kind: "delete", key: each } : { kind: "put", key: each, term: 1, value: utf8(value) },
    );
  }

  /** Records a response, which must be that of the state at `index`. */
  answered(answered: Answered): void {
    this.#answered.push(answered);
  }

  /** Call at the end. `revisionOf` reads a replica's final state. */
  checkFinal(revisionOf: (row: string) => Revision | undefined): void {
    const writes = [...this.#writes]
      .flatMap(([name, write]) => {
        const revision = revisionOf(name);
        return revision === undefined ? [] : [{ ...write, revision }];
      })
      .sort((a, b) => compareRevisions(b.revision, a.revision));
    const values = new Map<Uint8Array, string | undefined>();
    const rows: Rows = { get: (key) => values.get(key), list: () => SECRETS.map((key) => values.get(key)) };
    for (const { node, request, index, response } of this.#answered.sort((a, b) => a.index - b.index)) {
      for (let next = writes.at(-1); next !== undefined && next.revision.index <= index; next = writes.at(-1)) {
        values.set(next.key, next.value);
        writes.pop();
      }
      const expected = respond(request, rows);
      if (response !== expected)
        violated("no response is stale", `node ${node} said "${response}", and index ${index} has "${expected}"`);
    }
  }
}
