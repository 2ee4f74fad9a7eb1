/** The jobs of references: one takes the change of a source to all followers, and one looks after a single follower. */
import { isDeepStrictEqual } from "node:util";
import type { AuditedStep, JobContext, JobKind, Mandate, StandingScope } from "@strongroom/logical";
import { STOPPED_CHECK_MS } from "../ownership.ts";
import { compare, jsonAt } from "./compare.ts";
import { follow } from "./follow.ts";
import { type Following, followerAt, reindex } from "./followers.ts";
import { FORMER_JOB } from "./former-followers.ts";
import { whyStopped } from "./reference-access.ts";
import {
  CHANGED,
  FOLLOWERS,
  idOf,
  type Place,
  placesOf,
  REFERENCES,
  type Reference,
  referenceOf,
} from "./reference-rows.ts";

const ACTOR = "reference";
const LANE = "references";
/** The followers of a group share the rounds of consensus and the writes of the audit log. */
const GROUP = 50;
/** A group ends once its followers read this much. Other tenants wait for its round of consensus, and it is held in memory. */
const GROUP_BYTES = 512 * 1024;
/** A source that changes without pause gives its place in the lane to others after so many passes. */
const PASSES = 8;

const SOURCE_JOB: JobKind = {
  rows: CHANGED.folder,
  plan: (storage, name) => CHANGED.read(storage, name) && { dueMs: 0, lane: LANE },
  isLocal: true,
  async run(work, name) {
    for (let pass = 0, isDone = false; pass < PASSES && !isDone; pass++) {
      const { changes, places } = await work.readAs(undefined, (storage) => ({
        changes: CHANGED.read(storage, name)?.changes,
        places: FOLLOWERS.read(storage, name)?.places ?? [],
      }));
      await refreshAll(work, { mountUuid: work.mount.uuid, name }, places);
      isDone = await work.write((storage) => {
        if (CHANGED.read(storage, name)?.changes !== changes) return false;
        CHANGED.delete(storage, name);
        return true;
      });
    }
  },
};

const FOLLOWER_JOB: JobKind = {
  rows: REFERENCES.folder,
  plan(storage, name) {
    const dueMs = REFERENCES.read(storage, name)?.checkMs;
    return dueMs === undefined ? undefined : { dueMs, lane: LANE };
  },
  isLocal: true,
  async run(work, name) {
    const place = { mountUuid: work.mount.uuid, name };
    const reference = await work.writeAs(undefined, async (storage, _mandate, mountWith) => {
      const row = REFERENCES.read(storage, name);
      if (row?.isEnded !== true) return row;
      await reindex({ mountWith, nowMs: work.nowMs() }, place, { before: row.keys, after: [] });
      REFERENCES.delete(storage, name);
      return undefined;
    });
    if (reference !== undefined) await refresh(work, { ...place, reference });
  },
};

export const REFERENCE_JOBS: readonly JobKind[] = [SOURCE_JOB, FOLLOWER_JOB, FORMER_JOB];

/** Throws the first error, after all other followers have had their turn. */
async function refreshAll(work: JobContext, source: Place, places: readonly Place[]): Promise<void> {
  const results: PromiseSettledResult<void>[] = [];
  for (let waiting = places; waiting.length > 0; ) {
    work.signal.throwIfAborted();
    const { group, rest } = await nextGroup(work, source, waiting);
    results.push(...(await Promise.allSettled(group.map((each) => refresh(work, each)))));
    waiting = rest;
  }
  const failure = results.find((result) => result.status === "rejected");
  if (failure !== undefined) throw failure.reason;
}

/** Divides the places that may follow the source into the followers that are refreshed next, and the rest. */
function nextGroup(
  work: JobContext,
  source: Place,
  places: readonly Place[],
): Promise<{ readonly group: readonly Following[]; readonly rest: readonly Place[] }> {
  return work.readAs(undefined, async (_storage, _mandate, mountWith) => {
    const scope = { mountWith, nowMs: work.nowMs() };
    const sizes = new Map<string, number>();
    const group: Following[] = [];
    let bytes = 0;
    for (const [at, place] of places.entries()) {
      if (group.length === GROUP || bytes >= GROUP_BYTES) return { group, rest: places.slice(at) };
      await work.pacer.step();
      const follower = followerAt(scope, place, source);
      if (follower === undefined) continue;
      group.push(follower);
      for (const each of [place, ...placesOf(follower.reference.keys)]) {
        const size = sizes.getOrInsertComputed(idOf(each), () => jsonAt(scope, each)?.length ?? 0);
        bytes += size;
        await work.pacer.step();
      }
    }
    return { group, rest: [] };
  });
}

/** Writes a new version if the follower needs one, after the audit records of its reads and of its write. */
async function refresh(work: JobContext, { reference: seen, ...place }: Following): Promise<void> {
  const { name } = place;
  const { delegation } = seen;
  let drawn = 0;
  const memory = {
    draw(bytes: number): void {
      work.memory.draw(bytes);
      drawn += bytes;
    },
  };
  const release = (): void => {
    work.memory.give(drawn);
    drawn = 0;
  };
  /** Returns the secrets to read if a version is needed, and may not be written yet. */
  const attempt = (isAudited: boolean): Promise<readonly Place[] | undefined> =>
    work
      .writeAs(delegation, async (_storage, mandate, mountWith) => {
        // The transaction may have run before.
        release();
        const home = mountWith(place.mountUuid);
        const reference = home && referenceOf(home.storage, name);
        // An edit has compared the secret itself.
        if (home === undefined || reference === undefined || !isSame(reference, seen)) return undefined;
        const scope = { ...home, mountWith, nowMs: work.nowMs(), client: { displayName: ACTOR, entityId: "" } };
        if (waits(scope, name, reference, mandate)) return undefined;
        const comparison = await compare(scope, name, reference.keys, memory);
        // A deleted follower stays deleted, and catches up when it is undeleted or written.
        const needed = comparison.isDeleted ? { keys: reference.keys, json: undefined } : comparison;
        if (needed.json !== undefined && !isAudited) {
          return placesOf(reference.keys).filter(({ mountUuid }) => mountWith(mountUuid) !== undefined);
        }
        await follow(scope, name, reference, needed);
        return undefined;
      })
      .finally(release);
  const sources = await attempt(false);
  if (sources === undefined) return;
  const step = (operation: "read" | "patch", { mountUuid, name: key }: Place): AuditedStep => ({
    actor: ACTOR,
    operation,
    path: `data/${key}`,
    mountUuid,
    delegation,
    metadata: new Map([["follower", name]]),
  });
  const steps = [...sources.map((source) => step("read", source)), step("patch", place)];
  const perform = ([next, ...rest]: readonly AuditedStep[]): Promise<unknown> =>
    next === undefined ? attempt(true) : work.audited(next, () => perform(rest));
  await perform(steps);
}

/** True if the reference is stopped. Its own job then looks later whether it may run again. */
function waits(scope: StandingScope, name: string, reference: Reference, mandate: Mandate): boolean {
  if (whyStopped(scope, name, reference, mandate) === undefined) return false;
  const { storage, nowMs } = scope;
  if ((reference.checkMs ?? 0) <= nowMs) {
    REFERENCES.write(storage, name, { ...reference, checkMs: Math.floor(nowMs) + STOPPED_CHECK_MS });
  }
  return true;
}

function isSame(a: Reference, b: Reference): boolean {
  const settingsOf = ({ keys, delegation }: Reference): unknown => [
    delegation,
    keys.map(({ key, parts }) => [key, parts]),
  ];
  return isDeepStrictEqual(settingsOf(a), settingsOf(b));
}
