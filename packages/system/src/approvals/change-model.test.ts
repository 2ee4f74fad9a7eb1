/** Interleaves changes, plain writes, rotations and approvals, and compares the secrets before and after each step. */
import { isDeepStrictEqual } from "node:util";
import { StrongroomError } from "@strongroom/runtime";
import fc from "fast-check";
import { expect, it } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { sendAccessor } from "../testing/scenes/approvals.ts";
import { changeScene, type Edit } from "../testing/scenes/changes.ts";

const NAMES = ["dev/a", "prod/a", "prod/b", "pay/a"] as const;
const KEYS = ["x", "y", "z"] as const;

type Name = (typeof NAMES)[number];
type Values = Readonly<Record<string, unknown>>;
type Secret = Pick<Edit, "version" | "created_time"> & { readonly data: Values | undefined };
type State = Readonly<Record<Name, Secret>>;

interface Change {
  readonly author: string;
  readonly seen: State;
  /** The new value of each key; undefined removes it. */
  readonly edits: readonly (readonly [Name, Values])[];
  id?: string;
  /** The versions that it has written. */
  versions?: readonly number[];
}

const name = fc.constantFrom(...NAMES);
const key = fc.constantFrom(...KEYS);
const author = fc.constantFrom("ann", "eve");
/** What happens between a step's decision and its commit. In the `unknown` cases the leader dies, and no client learns the outcome. */
const fault = fc.oneof(
  fc.constant(undefined),
  fc.constantFrom("not-committed", "unknown-lost", "unknown-applied", "repeated"),
  fc.record({ name, key }),
);
const edits = fc.uniqueArray(fc.tuple(name, fc.dictionary(key, fc.boolean(), { minKeys: 1, maxKeys: 2 })), {
  selector: ([each]) => each,
  minLength: 1,
  maxLength: 3,
});
const kind = <const K extends string>(...kinds: K[]) => fc.constantFrom(...kinds);
const step = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({ kind: kind("change"), author, looks: fc.boolean(), edits, applies: fc.boolean(), fault }),
  },
  { weight: 5, arbitrary: fc.record({ kind: kind("decide"), which: fc.nat(), fault }) },
  {
    weight: 2,
    arbitrary: fc.record({ kind: kind("patch", "put", "rotate", "delete", "destroy", "purge"), name, key }),
  },
);

type Step = typeof step extends fc.Arbitrary<infer Each> ? Each : never;
type Fault = typeof fault extends fc.Arbitrary<infer Each> ? Each : never;

class Run {
  readonly #world: MemoryCluster;
  readonly #note: (event: string) => void;
  readonly #seen = new Map<string, State>();
  #open: Change[] = [];
  #values = 0;

  constructor(world: MemoryCluster, note: (event: string) => void) {
    this.#world = world;
    this.#note = note;
  }

  async take(next: Step): Promise<void> {
    this.#world.time.advance(1000);
    if (next.kind === "change") await this.#change(next);
    else if (next.kind === "decide") await this.#decide(next);
    else await this.#write(next).catch(ignoreRefusal);
  }

  async #change({ author, looks, edits, applies, fault }: Step & { kind: "change" }): Promise<void> {
    const seen = (looks ? undefined : this.#seen.get(author)) ?? (await this.#state());
    this.#seen.set(author, seen);
    const valuesOf = (keys: object) =>
      Object.entries(keys).map(([key, sets]) => [key, sets ? ++this.#values : undefined]);
    const change: Change = {
      author,
      seen,
      edits: edits.map(([name, keys]) => [name, Object.fromEntries(valuesOf(keys))]),
    };
    const secrets = change.edits.map(([name, set]) => {
      const { data, version, created_time } = seen[name];
      const remove = Object.keys(set).filter((key) => set[key] === undefined);
      return { path: `secret/data/${name}`, version: data ? version : 0, created_time, set, remove };
    });
    const body = { secrets, apply_on_approval: applies };
    // Without an idempotency key, a client that sends a change again sends another change.
    await this.#observe(change, fault === "repeated" ? undefined : fault, async () => {
      const result = await this.#world.callAs(author, "update", "sys/change", { body });
      if (result.kind === "data" && result.wrap) this.#open.push(Object.assign(change, { id: result.wrap.accessor }));
    });
    const isGated = edits.some(([name]) => name !== "dev/a");
    if (isGated) expect(change.versions).toBeUndefined();
    if (looks && fault === undefined) expect(isGated ? change.id : change.versions).toBeDefined();
  }

  /** Each approver agrees and the author runs the change, twice, whatever their answers are. */
  async #decide({ which, fault }: Step & { kind: "decide" }): Promise<void> {
    const change = this.#open[which % this.#open.length];
    if (change === undefined) return;
    const send = (person: string, path: string) => () => sendAccessor(this.#world, person, path, change.id);
    const approvers = [
      ["cat", "pay/"],
      ["bob", "prod/"],
    ] as const;
    const approvals = approvers
      .filter(([, folder]) => change.edits.some(([name]) => name.startsWith(folder)))
      .map(([person]) => send(person, "control-group/authorize"));
    const calls = [...approvals, send(change.author, "approvals/run")];
    const mustApply = typeof fault !== "object" && isCurrent(change, await this.#state());
    for (const [index, call] of calls.entries())
      await this.#observe(change, index >= approvals.length - 1 ? fault : undefined, call);
    for (const call of calls) await this.#observe(change, undefined, call);
    const { state, applied } = await send(change.author, "control-group/request")();
    expect(state).toBe(change.versions ? "done" : "withdrawn");
    expect((applied as Secret[] | undefined)?.map(({ version }) => version)).toEqual(change.versions);
    if (mustApply) expect(state).toBe("done");
    this.#note(String(state));
    this.#open = this.#open.filter((each) => each !== change);
  }

  /** Makes a call that may apply `change`, and checks the laws. */
  async #observe(change: Change, fault: Fault, call: () => Promise<unknown>): Promise<void> {
    const { store } = this.#world;
    let before = await this.#state();
    let isArmed = true;
    this.#world.beforeNextCommit(async () => {
      if (!isArmed || fault === undefined) return;
      if (fault === "repeated") await call().catch(ignoreRefusal);
      else if (typeof fault === "string") {
        store.setLeadership({ leader: true, raftTerm: store.raftTerm() + 1 });
        store.failCommits(fault);
      } else {
        await this.#write({ kind: "patch", ...fault }).catch(ignoreRefusal);
        before = await this.#state();
      }
    });
    await this.#world.time.advanceUntil(call().catch(ignoreRefusal));
    isArmed = false;
    const after = await this.#state();
    if (isDeepStrictEqual(after, before)) return;
    expect(change.versions, "it is applied once").toBeUndefined();
    expect(isCurrent(change, before), "its author has seen each value that it replaces").toBe(true);
    const written = change.edits.map(([name, keys]) => {
      const data = JSON.parse(JSON.stringify({ ...before[name].data, ...keys }));
      return [name, { data, version: before[name].version + 1, created_time: expect.any(String) }];
    });
    expect(after, "it is applied whole").toEqual({ ...before, ...Object.fromEntries(written) });
    change.versions = change.edits.map(([name]) => after[name].version);
    this.#note(`applied with the fault ${typeof fault === "object" ? "rival" : fault}`);
    if (change.edits.some(([name]) => before[name].version !== change.seen[name].version)) this.#note("merged");
  }

  async #write({ kind, name, key }: Extract<Step, { name: Name }>): Promise<unknown> {
    const world = this.#world;
    const data = { [key]: ++this.#values };
    switch (kind) {
      case "put":
        return world.put(name, data);
      case "patch":
        return world.call("patch", `secret/data/${name}`, {
          body: { data },
          contentType: "application/merge-patch+json",
        });
      case "rotate":
        await world.write(`secret/rotation/${name}`, { key, period: "720h" });
        await world.write(`secret/rotate/${name}`);
        return this.#note("rotated");
      case "destroy":
        return world.write(`secret/destroy/${name}`, { versions: [(await this.#state())[name].version - 1] });
      case "delete":
      case "purge":
        return world.call("delete", `secret/${kind === "purge" ? "metadata" : "data"}/${name}`);
    }
  }

  async #state(): Promise<State> {
    const entries = NAMES.map(async (name) => {
      const read = await this.#world.read<{ data: Values | null; metadata: Secret } | undefined>(`secret/data/${name}`);
      const { version = 0, created_time } = read?.metadata ?? {};
      return [name, { data: read?.data ?? undefined, version, created_time }];
    });
    return Object.fromEntries(await Promise.all(entries));
  }
}

/** True if each key of the change has the value that its author saw, and no secret that she saw is gone. */
function isCurrent({ seen, edits }: Change, now: State): boolean {
  return edits.every(([name, keys]) => {
    const [then, stored] = [seen[name].data, now[name].data];
    return (!then || stored) && Object.keys(keys).every((key) => then?.[key] === stored?.[key]);
  });
}

function ignoreRefusal(error: unknown): void {
  if (!(error instanceof StrongroomError)) throw error;
}

it("replaces no value that its author has not seen, and applies no change in part or twice", async () => {
  const events = new Set<string>();
  await fc.assert(
    fc.asyncProperty(fc.array(step, { minLength: 40, maxLength: 40 }), async (steps) => {
      const world = await changeScene();
      try {
        await world.write("secret/config", { max_versions: 3 });
        for (const each of NAMES.slice(0, -1)) await world.put(each, { x: 0, y: 0 });
        const run = new Run(world, (event) => events.add(event));
        for (const each of steps) await run.take(each);
      } finally {
        await world.close();
      }
    }),
    { numRuns: 10, seed: 114, endOnFailure: true },
  );
  const faults = ["rival", "repeated", "unknown-applied"].map((each) => `applied with the fault ${each}`);
  expect([...events]).toEqual(expect.arrayContaining(["done", "withdrawn", "merged", "rotated", ...faults]));
}, 60_000);
