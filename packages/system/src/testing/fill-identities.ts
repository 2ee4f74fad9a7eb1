/** Creates thousands of entities and groups, many per command, for benchmarks that depend on them. */
import type { Barrier } from "@strongroom/barrier";
import { randomUuid } from "@strongroom/core/common";
import { type Group, Identities, IdentityRows, newEntity } from "@strongroom/core/identity";
import type { Entropy } from "@strongroom/runtime";
import { type ReplicatedStore, runTransaction, type Transaction } from "@strongroom/storage";

export interface IdentityFillOptions {
  /** Of the auth method with the aliases `role-0`, `role-1` and so on. */
  readonly mountAccessor: string;
  readonly entities: number;
  readonly groups: number;
}

const ROWS_PER_COMMAND = 500;
const COMMAND_DEADLINE_MS = 120_000;

/** Each entity is in one group, and each of these in one group above all. */
export async function fillIdentities(
  world: { readonly store: ReplicatedStore; readonly barrier: Barrier; readonly entropy: Entropy },
  { mountAccessor, entities, groups }: IdentityFillOptions,
): Promise<void> {
  const { store, barrier, entropy } = world;
  const { entities: entityStore, groups: groupStore } = new Identities(new IdentityRows(barrier), () => 0);
  const nowMs = Math.floor(store.logTimeMs());
  const inCommands = async (count: number, create: (tx: Transaction, i: number) => void): Promise<void> => {
    for (let first = 0; first < count; first += ROWS_PER_COMMAND) {
      const body = (tx: Transaction): void => {
        for (let i = first; i < Math.min(count, first + ROWS_PER_COMMAND); i++) create(tx, i);
      };
      const deadlineMs = store.clock.monotonicMs() + COMMAND_DEADLINE_MS;
      await runTransaction(store, body, { mode: "write", deadlineMs });
    }
  };
  const ids = Array.from({ length: groups }, () => randomUuid(entropy));
  const [top = "", ...below] = ids;
  const groupOf = (id: string, i: number): Group => ({
    id,
    name: `group-${i}`,
    type: "internal",
    metadata: {},
    policies: [`team-${i}`],
    memberGroupIds: [],
    parentIds: id === top ? [] : [top],
    modifyIndex: 1,
    creationTimeMs: nowMs,
    lastUpdateTimeMs: nowMs,
  });
  await inCommands(groups, (tx, i) => groupStore.save(tx, undefined, groupOf(ids[i] as string, i)));
  await inCommands(entities, (tx, i) => {
    const entity = newEntity(tx, entityStore, { aliasName: `role-${i}`, mountAccessor, entropy, nowMs });
    entityStore.save(tx, undefined, { ...entity, groupIds: [below[i % below.length] ?? top] });
  });
}
