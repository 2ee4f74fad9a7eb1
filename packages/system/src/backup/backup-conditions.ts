/**
 * The conditions about backups say one of three things: none is known to open, they are too old, or they would not survive a
 * machine. The kinds of the second name its cause.
 */
import { isCopy } from "@strongroom/core/background";
import { ageSeconds, BACKUP_SHARES_DISK, BACKUP_UNREADABLE, type Schedule } from "@strongroom/core/backup";
import { inNamespace, isBehindSeal, ROOT_NAMESPACE } from "@strongroom/core/common";
import type { ConditionSource, ConditionSurvey, CoreServices } from "@strongroom/core/endpoint";
import { isAuthMount } from "@strongroom/core/mounts";
import { readPlan } from "@strongroom/core/node";
import { type ConditionKind, type ConditionSubject, defineCondition } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { lastSavedMs } from "../raft/saved-snapshot.ts";
import { type MemberFindings, surveyBackups } from "./member-findings.ts";
import { BACKUP_IN_NAMESPACE, whyInNamespace } from "./namespace-conditions.ts";
import { addUpkeep, BACKUP_REMOVAL_FAILING, BACKUP_UNDRILLED } from "./upkeep-conditions.ts";

type Services = Pick<CoreServices, "dependencies" | "mounts" | "namespaces" | "schedules">;

const STATUS = "sys/storage/raft/snapshot-auto/status";
/** The time for the backup itself. */
const GRACE_SECONDS = 600;
/** A weekly snapshot may be a day late. */
const SAVED_DAYS_MAX = 8;
const DAY_MS = 86_400_000;

export const BACKUP_FAILING: ConditionKind = defineCondition({
  name: "backup_failing",
  severity: "warning",
  scope: "cluster",
  summary: "Backups are getting too old: the last scheduled one has failed.",
  remedy: `Repair the store, or correct the schedule; the leader tries again. \`strongroom read ${STATUS}/SUBJECT\` has the reason.`,
});

export const BACKUP_OLD: ConditionKind = defineCondition({
  name: "backup_old",
  severity: "critical",
  scope: "cluster",
  summary: "Backups are too old: a schedule has had no verified one for two intervals and ten minutes.",
  remedy: `Repair the store, or correct the schedule. \`strongroom read ${STATUS}/SUBJECT\` shows its last run.`,
});

export const BACKUP_OUTDATED: ConditionKind = defineCondition({
  name: "backup_outdated",
  severity: "warning",
  scope: "cluster",
  summary:
    "Backups are too old: a schedule has had none since a rekey, a restore or the removal of the last backup's writer.",
  remedy: `Keep the earlier shares. The leader takes a new backup at once; \`strongroom read ${STATUS}/SUBJECT\` shows whether that fails.`,
});

export const BACKUP_UNSCHEDULED: ConditionKind = defineCondition({
  name: "backup_unscheduled",
  severity: "warning",
  scope: "cluster",
  summary: "Backups are getting too old: none is scheduled.",
  remedy:
    "Create a schedule, as docs/guides/operate/backups.md says. If another system saves a snapshot at least every week, " +
    "let it save one, and run `strongroom write sys/plan shared_backups=false`.",
});

export function backupConditions(services: Services): ConditionSource {
  const { schedules, dependencies } = services;
  const { barrier, cluster, kubernetesNamespace } = dependencies;
  const askMembers = surveyBackups(dependencies);
  return {
    kinds: [
      BACKUP_UNREADABLE,
      BACKUP_FAILING,
      BACKUP_OLD,
      BACKUP_OUTDATED,
      BACKUP_UNSCHEDULED,
      BACKUP_SHARES_DISK,
      BACKUP_IN_NAMESPACE,
      BACKUP_UNDRILLED,
      BACKUP_REMOVAL_FAILING,
    ],
    // A token that may read a schedule's status sees its conditions too.
    namespaced: true,
    async search(survey) {
      const { tx, namespace, viewer, add } = survey;
      if (namespace.id !== ROOT_NAMESPACE.id) return;
      const names = schedules.names(tx);
      const mustBeShared = readPlan(tx, barrier)?.sharedBackups === true;
      // A copy needs no backups, whatever the plan that it has inherited says.
      if (names.length === 0 && !isCopy(tx) && viewer.may("read", "sys/plan")) {
        const detail = mustBeShared ? "the plan asks for a schedule" : await whyUnsaved(services, survey);
        if (detail !== undefined) add(BACKUP_UNSCHEDULED, { name: "", detail });
      }
      const visible = names.filter((name) => viewer.may("read", `${STATUS}/${name}`));
      if (visible.length === 0) return;
      addNamespace(survey, services, visible);
      const { members } = await cluster.status();
      const reports = await askMembers(members);
      for (const name of visible) {
        const schedule = schedules.get(tx, name);
        if (schedule === undefined) continue;
        addRuns(survey, name, schedule);
        addUpkeep(survey, name, schedule);
        addUnreadable(survey, { name, schedule }, reports);
        // On Kubernetes another disk is no remedy.
        if (kubernetesNamespace === undefined) addSharedDisk(survey, { name, schedule, mustBeShared }, reports);
        const detail = schedules.whyOutdated(tx, name, members);
        if (detail !== undefined) add(BACKUP_OUTDATED, { name, detail });
      }
    },
  };
}

/** Undefined if a cluster without a schedule has nothing to lose, or a recent snapshot. */
async function whyUnsaved(services: Services, { tx, nowMs }: ConditionSurvey): Promise<string | undefined> {
  const { barrier, isTemporary } = services.dependencies;
  if (isTemporary) return undefined;
  const savedMs = lastSavedMs(tx, barrier);
  if (savedMs !== undefined && nowMs - savedMs <= SAVED_DAYS_MAX * DAY_MS) return undefined;
  if (!(await hasSecrets(services, tx))) return undefined;
  return `the cluster has secrets, and no snapshot was saved in the last ${SAVED_DAYS_MAX} days`;
}

/** True if a secrets engine has stored anything. A sealed namespace cannot show that it is empty. */
async function hasSecrets({ mounts, namespaces }: Services, tx: Transaction): Promise<boolean> {
  for (const namespace of [ROOT_NAMESPACE, ...namespaces.tree(tx, "read").all]) {
    if (isBehindSeal(namespace)) return true;
    const { state, byUuid } = mounts.all(tx, "read").of(namespace.id);
    for (const mount of state.mounts
      .filter((entry) => !isAuthMount(entry))
      .flatMap(({ uuid }) => byUuid.get(uuid) ?? [])) {
      await tx.pacer.step();
      const storage = inNamespace(tx, namespace, () => mounts.storage(tx, mount));
      if ((await storage.walk("", { limit: 1 })).length > 0) return true;
    }
  }
  return false;
}

/** One schedule outside the namespace is enough. */
function addNamespace({ tx, add }: ConditionSurvey, services: Services, visible: readonly string[]): void {
  const { schedules, dependencies } = services;
  if (dependencies.kubernetesNamespace === undefined) return;
  const inside: ConditionSubject[] = [];
  for (const name of schedules.names(tx)) {
    const destination = schedules.get(tx, name)?.destination;
    const detail = destination && whyInNamespace(destination, dependencies.kubernetesNamespace);
    if (detail === undefined) return;
    if (visible.includes(name)) inside.push({ name, detail });
  }
  for (const subject of inside) add(BACKUP_IN_NAMESPACE, subject);
}

function addRuns({ nowMs, add }: ConditionSurvey, name: string, schedule: Schedule): void {
  const { errors, last, verified, createdMs, intervalSeconds } = schedule;
  const goodMs = verified?.startMs ?? createdMs;
  // The first failed run was due one interval after the last good one.
  const dueMs = Math.min(last?.startMs ?? nowMs, verified ? goodMs + intervalSeconds * 1000 : goodMs);
  if (errors > 0) add(BACKUP_FAILING, { name, detail: last?.error, sinceMs: dueMs });
  if (errors > 0 && verified === undefined) add(BACKUP_UNREADABLE, { name, detail: "it has no backup yet" });
  const [age, limit] = [ageSeconds(schedule, nowMs), 2 * intervalSeconds + GRACE_SECONDS];
  if (age > limit) add(BACKUP_OLD, { name, detail: `no backup for ${age} s`, sinceMs: goodMs + limit * 1000 });
}

function addUnreadable(
  { add, doubt }: ConditionSurvey,
  { name, schedule: { verified } }: { name: string; schedule: Schedule },
  reports: readonly MemberFindings[],
): void {
  if (verified === undefined) return;
  const looks = looksAt(name, reports);
  // A member that has last looked at an earlier backup says nothing against this one, which its writer has just verified.
  if (!looks.every(({ fault }) => fault?.sinceMs === verified.startMs)) return;
  const silent = reports.filter(({ findings }) => findings === undefined).map(({ member }) => member);
  if (silent.length === 0 && looks.length > 0) add(BACKUP_UNREADABLE, { name, detail: looks[0]?.fault?.detail });
  else doubt(BACKUP_UNREADABLE, `no result yet from ${silent.join(", ") || "any member"}`);
}

function addSharedDisk(
  { add }: ConditionSurvey,
  { name, schedule: { verified }, mustBeShared }: { name: string; schedule: Schedule; mustBeShared: boolean },
  reports: readonly MemberFindings[],
): void {
  if (verified === undefined) return;
  const looks = looksAt(name, reports);
  const namesOf = (some: typeof looks): string => some.map(({ member }) => member).join(", ");
  const holders = looks.filter(({ isOnDataDisk }) => isOnDataDisk);
  const without = looks.filter(({ fault }) => fault !== undefined);
  const reasons: string[] = [];
  if (holders.length > 0) reasons.push(`on the data disk of ${namesOf(holders)}`);
  else if (verified.sharesDisk === true) reasons.push("on the data disk of its writer");
  if (mustBeShared && without.length > 0 && without.length < looks.length)
    reasons.push(`not readable for ${namesOf(without)}: ${without[0]?.fault?.detail}`);
  if (reasons.length > 0) add(BACKUP_SHARES_DISK, { name, detail: reasons.join("; ") });
}

/** What the members that have looked say about one schedule. */
function looksAt(name: string, reports: readonly MemberFindings[]) {
  return reports.flatMap(({ member, findings }) => {
    if (findings === undefined) return [];
    const fault = findings.unreadable.find((subject) => subject.name === name);
    return { member, fault, isOnDataDisk: findings.onDataDisk.some((subject) => subject.name === name) };
  });
}
