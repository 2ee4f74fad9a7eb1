/**
 * The leader looks for other living clusters with this one's history, and stores them for the condition and for a release. It
 * only reports: nothing in a store stops a cluster.
 */
import type { BackgroundTask, LeaderStore } from "@strongroom/core/background";
import { ROOT_NAMESPACE } from "@strongroom/core/common";
import type { ConditionSource, CoreServices } from "@strongroom/core/endpoint";
import { JsonRow } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { archivingOf, type Sighting, stateOf, surveyStores } from "./rivals.ts";
import { RIVAL_CLUSTER } from "./timeline-conditions.ts";

type Services = Pick<CoreServices, "dependencies" | "schedules">;

interface Rival extends Pick<Sighting, "id" | "role" | "schedule"> {
  readonly foundMs: number;
}

const PATH = "core/backup-rivals";
/** `timeline` is the one that has found them. A restored cluster has another. */
const ROW = new JsonRow<{ readonly timeline: string; readonly rivals: readonly Rival[] }>("the rivals of a cluster", {
  version: 1,
});

/** Returns the living timelines of the leader's last look. During a hold, the original is among them. */
export function knownRivals({ schedules }: Pick<Services, "schedules">, tx: Transaction): readonly Rival[] {
  const row = ROW.read(schedules.view(tx), PATH);
  return row !== undefined && row.timeline === schedules.timeline(tx).id ? row.rivals : [];
}

export function rivalConditions(services: Pick<Services, "schedules">): ConditionSource {
  return {
    kinds: [RIVAL_CLUSTER],
    // A token that may read a schedule's status sees its conditions too.
    namespaced: true,
    search({ tx, namespace, viewer, add }) {
      if (namespace.id !== ROOT_NAMESPACE.id) return;
      for (const { id, role, schedule, foundMs } of knownRivals(services, tx)) {
        if (role === "copy" || services.schedules.timeline(tx).role === "copy") continue;
        if (!viewer.may("read", `sys/storage/raft/snapshot-auto/status/${schedule}`)) continue;
        add(RIVAL_CLUSTER, { name: id, detail: `this ${role} writes to the store of ${schedule}`, sinceMs: foundMs });
      }
    },
  };
}

export class RivalWatch implements BackgroundTask {
  readonly name = "rival-watch";
  readonly everyMs = 30_000;
  readonly #services: Services;
  /** Each timeline's last sign, with the monotonic time at which this node first saw it. */
  readonly #seen = new Map<
    string,
    { readonly lastSeenMs: number; readonly atMs: number; readonly hasAdvanced: boolean }
  >();

  constructor(services: Services) {
    this.#services = services;
  }

  async run(leader: LeaderStore): Promise<void> {
    const services = this.#services;
    const [archiving, known] = await leader.readLocally(
      async (tx) => [await archivingOf(services, tx), knownRivals(services, tx)] as const,
    );
    const { sightings, faults } = await surveyStores(services.dependencies, archiving, leader.signal);
    const times = { sinceMs: archiving.own.sinceMs, presentMs: leader.presentMs() };
    const rivals = sightings.flatMap((sighting): Rival[] => {
      const { id, role, schedule } = sighting;
      const before = known.find((each) => each.id === id);
      const isSuspect = before !== undefined || stateOf(sighting, times) === "living";
      if (!this.#lives(sighting, { isSuspect, nowMs: leader.monotonicMs() })) return [];
      return [before?.role === role ? before : { id, role, schedule, foundMs: Math.floor(leader.nowMs()) }];
    });
    // A store that cannot be read does not show that a rival has ended.
    if (faults.length > 0) rivals.push(...known.filter(({ id }) => !sightings.some((each) => each.id === id)));
    if (rivals.length === known.length && rivals.every((each) => known.includes(each))) return;
    await leader.write((tx) => ROW.write(services.schedules.view(tx), PATH, { timeline: archiving.own.id, rivals }));
  }

  standBy(): void {
    this.#seen.clear();
  }

  /** What this node has seen itself counts more than the times in the files, because the other cluster's clock may be wrong. */
  #lives(
    { id, lastSeenMs, isClosed, pauseMs }: Sighting,
    { isSuspect, nowMs }: { readonly isSuspect: boolean; readonly nowMs: number },
  ): boolean {
    let seen = this.#seen.get(id);
    if (seen === undefined || lastSeenMs > seen.lastSeenMs) {
      seen = { lastSeenMs, atMs: nowMs, hasAdvanced: seen !== undefined };
      this.#seen.set(id, seen);
    }
    return !isClosed && nowMs - seen.atMs <= pauseMs && (seen.hasAdvanced || isSuspect);
  }
}
