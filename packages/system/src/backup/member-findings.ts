/** What the members have found when they last looked at the newest backups (docs/formats/peer.md). */
import { BACKUP_SHARES_DISK, BACKUP_UNREADABLE } from "@strongroom/core/backup";
import type { CoreDependencies } from "@strongroom/core/endpoint";
import { type ClusterMember, memberName } from "@strongroom/core/node";
import { type ConditionSubject, statesIn } from "@strongroom/runtime";

/** The subjects are schedules. */
interface Findings {
  /** `sinceMs` is the start of the backup that the member could not read. */
  readonly unreadable: readonly ConditionSubject[];
  readonly onDataDisk: readonly ConditionSubject[];
}

export interface MemberFindings {
  readonly member: string;
  /** Undefined if the member is sealed, has not looked yet, or waits for the store. */
  readonly findings: Findings | undefined;
}

/** Answers the other members, and returns the function that asks those that are online. */
export function surveyBackups({
  allMetrics,
  cluster,
  process,
}: CoreDependencies): (members: readonly ClusterMember[]) => Promise<readonly MemberFindings[]> {
  const own = async (): Promise<Findings | null> => {
    const states = statesIn(await allMetrics());
    const [unreadable, onDataDisk] = [BACKUP_UNREADABLE, BACKUP_SHARES_DISK].map(({ name }) =>
      states.find(({ kind }) => kind.name === name),
    );
    if (unreadable === undefined || unreadable.doubt !== undefined) return null;
    return { unreadable: unreadable.subjects, onDataDisk: onDataDisk?.subjects ?? [] };
  };
  const ask =
    process.survey?.("backups", own) ??
    (async (nodeId: number) => (nodeId === (await cluster.status()).nodeId ? own() : undefined));
  return (members) =>
    Promise.all(
      members
        .filter(({ online }) => online)
        .map(async (member) => ({ member: memberName(member), findings: (await ask(member.nodeId)) ?? undefined })),
    );
}
