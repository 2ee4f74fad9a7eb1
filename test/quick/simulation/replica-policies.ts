/**
 * Clients that change policies, and clients that write only what their policies allow. The product's `PolicyStore`
 * decides, with its caches and epochs, on the state of a node that may lag far behind.
 */
import { decodeAppliedIndex, REPLICA_STATE_KEY } from "@strongroom/cluster";
import { fromUtf8, utf8 } from "@strongroom/runtime";
import {
  type CommandDraft,
  compareRevisions,
  type Invalidation,
  KEY_KIND,
  makeKey,
  type Revision,
  Transaction,
} from "@strongroom/storage";
import { type BarrierViews, PolicyStore } from "@strongroom/system/testing";
import type { SimulatedTable } from "./replica-table.ts";
import type { ReplicaWorld } from "./replica-world.ts";
import { violated } from "./violation.ts";

const NAMES = ["p0", "p1", "p2"];
/** With these, a token has so many policies that its writes guard the epoch of all policies. */
const UNUSED_NAMES = Array.from({ length: 10 }, (_, i) => `unused-${i}`);
const RULES = ["update", "update", "deny", undefined] as const;
const NO_IDENTITY = { groups: [] };

/** The capability that a policy has on the path `x`; undefined for a deleted policy. */
type Rule = (typeof RULES)[number];

/** The meaning of a command. Each also writes a row of its own, whose revision gives its place in the log. */
export type PolicyAct =
  | { readonly kind: "change"; readonly policy: string; readonly rule: Rule }
  | { readonly kind: "write"; readonly policies: readonly string[] };

/** The rows of policies, without encryption. */
const PLAIN_VIEWS = {
  view: (tx: Transaction) => {
    const storageKey = (path: string): Uint8Array => makeKey(KEY_KIND.barrier, utf8(path));
    return {
      storageKey,
      get: (path: string) => tx.get(storageKey(path))?.value,
      exists: (path: string) => tx.get(storageKey(path)) !== undefined,
      put: (path: string, value: Uint8Array) => tx.put(storageKey(path), 1, value),
      delete: (path: string) => tx.delete(storageKey(path)),
    };
  },
} as unknown as BarrierViews;

/** The policy store of one worker. */
export class PolicyClient {
  readonly #world: ReplicaWorld;
  readonly #policies = new PolicyStore(PLAIN_VIEWS, { ofToken: () => undefined }, () => 0);
  #invalidatedUpTo = 0;

  constructor(world: ReplicaWorld) {
    this.#world = world;
  }

  onInvalidation(event: Invalidation): void {
    this.#invalidatedUpTo = event.index;
    this.#policies.onInvalidation(event);
  }

  /** A random command that also writes the row `key`; undefined if the worker has nothing to propose. */
  draw(table: SimulatedTable, key: Uint8Array): CommandDraft | undefined {
    const { choices, policyActs } = this.#world;
    const state = table.getSync(REPLICA_STATE_KEY);
    // A worker uses a snapshot only after it has been notified of the snapshot's changes.
    if (state === undefined || decodeAppliedIndex(state) !== this.#invalidatedUpTo) return undefined;
    const tx = new Transaction(table.snapshot(this.#invalidatedUpTo));
    const act = choices.chance(30) ? this.#change(tx) : this.#write(tx);
    if (act === undefined) return undefined;
    policyActs.set(fromUtf8(key.subarray(1)), act);
    tx.put(key, 1, new Uint8Array(0));
    return tx.draft();
  }

  #change(tx: Transaction): PolicyAct | undefined {
    const { choices } = this.#world;
    const [policy, rule] = [choices.pick(NAMES), choices.pick(RULES)];
    if (rule === undefined) this.#policies.delete(tx, policy);
    else this.#policies.put(tx, policy, `path "x" { capabilities = ["${rule}"] }`);
    return tx.dirty ? { kind: "change", policy, rule } : undefined;
  }

  #write(tx: Transaction): PolicyAct | undefined {
    const { choices } = this.#world;
    const policies = [choices.pick(NAMES), choices.pick(NAMES), ...(choices.chance(25) ? UNUSED_NAMES : [])];
    const decision = this.#policies.acl(tx, policies, NO_IDENTITY, "write").check({ path: "x", operation: "update" });
    return decision.outcome === "allowed" ? { kind: "write", policies } : undefined;
  }
}

/** Replays the commands that took effect, in the order of the log: the policies of that moment allow every write. */
export function checkPolicies(
  { policyActs, history, tally }: ReplicaWorld,
  revisionOf: (row: string) => Revision | undefined,
): void {
  const applied = [...policyActs]
    .flatMap(([row, act]) => {
      const revision = revisionOf(row);
      return revision === undefined ? [] : [{ row, act, revision }];
    })
    .sort((a, b) => compareRevisions(a.revision, b.revision));
  const rules = new Map<string, Rule>();
  for (const { row, act, revision } of applied) {
    if (act.kind === "change") rules.set(act.policy, act.rule);
    else {
      const held = act.policies.map((policy) => rules.get(policy));
      if (held.includes("deny") || !held.includes("update"))
        violated("a withdrawn policy stops every later write", `${row} took effect at index ${revision.index}`);
      tally.mark("write allowed by its policies");
    }
  }
  for (const { key, outcome } of history.operations)
    if (outcome === "conflict" && policyActs.get(key)?.kind === "write") tally.mark("write stopped by an epoch");
}
