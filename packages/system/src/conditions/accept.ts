/** `sys/conditions/accept/:kind`: an operator takes note of a condition, for a reason and until a time. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { formatTimestamp, invalid, refused } from "@strongroom/logical";
import { type Acceptance, fingerprintOf, ownerOf, readAcceptances, writeAcceptances } from "./acceptances.ts";
import type { ConditionList } from "./condition-list.ts";

const MAX_DAYS = 366;
const MAX_REASON_LENGTH = 256;
const MAX_SUBJECTS = 200;

export function acceptPath({ dependencies }: Pick<CoreServices, "dependencies">, list: ConditionList): SystemPath {
  const { barrier } = dependencies;
  return defineSystemPath({
    pattern: "conditions/accept/:kind",
    withoutTrash: "The conditions are reported again, and can be accepted again.",
    effect: "setting",
    access: "sudo",
    fields: {
      kind: { type: "string", description: "The kind of an open condition.", required: true },
      reason: { type: "string", description: `The reason, in at most ${MAX_REASON_LENGTH} characters.`, default: "" },
      ttl: { type: "duration", description: `The time until it is open again, at most ${MAX_DAYS} days.`, default: 0 },
      subject: { type: "string", description: "Accept only the subject with this name." },
      member: { type: "string", description: "Accept only the condition of this member." },
    },
    operations: {
      update: {
        summary: "Accept the subjects that a condition has now.",
        async handler({ transaction: tx, nowMs }, fields) {
          const [reason, ttl] = [fields.get("reason"), fields.get("ttl")];
          if (!/\S/.test(reason) || reason.length > MAX_REASON_LENGTH)
            throw invalid(`reason is required, and has at most ${MAX_REASON_LENGTH} characters`);
          if (ttl <= 0 || ttl > MAX_DAYS * 86_400) throw invalid(`ttl is required, and is at most ${MAX_DAYS} days`);
          const untilMs = Math.floor(nowMs) + ttl * 1000;
          const wanted = { kind: fields.get("kind"), subject: fields.get("subject"), member: fields.get("member") };
          const added = (await openSubjects(list, wanted)).map((each) => ({ ...each, reason, untilMs }));
          if (added.length === 0) throw refused("no such condition is open: `strongroom status` lists them");
          const all = distinct([...without(readAcceptances(tx, barrier, nowMs), added), ...added]);
          if (all.length > MAX_SUBJECTS) throw refused(`at most ${MAX_SUBJECTS} subjects can be accepted at a time`);
          writeAcceptances(tx, barrier, all);
          const subjects = distinct(added).flatMap(({ fingerprints = "" }) => fingerprints.split(" ")).length;
          return { kind: "data", data: { subjects, until: formatTimestamp(untilMs) } };
        },
      },
      delete: {
        summary: "End all acceptances of a kind.",
        handler({ transaction: tx, nowMs }, fields) {
          const all = readAcceptances(tx, barrier, nowMs);
          const others = all.filter(({ kind }) => kind !== fields.get("kind"));
          if (others.length < all.length) writeAcceptances(tx, barrier, others);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Accept a condition for a time.",
    description:
      "reason and ttl are required. sys/conditions then lists the subjects under accepted, and its verdict ignores them. " +
      `Another subject, another member, a higher count or another severity is open as usual. At most ${MAX_SUBJECTS} subjects are accepted at a time; ` +
      "the open settings that one request accepts count as one.",
  });
}

async function openSubjects(
  list: ConditionList,
  wanted: Readonly<Record<"kind" | "subject" | "member", string | undefined>>,
): Promise<readonly Omit<Acceptance, "reason" | "untilMs">[]> {
  const reports = (await list.everything()).filter(({ name }) => name === (wanted.member ?? name));
  return reports.flatMap(({ nodeId, states = [] }) =>
    states.flatMap(({ kind, subjects }) => {
      const chosen = subjects.filter(({ name }) => kind.name === wanted.kind && name === (wanted.subject ?? name));
      const common = { kind: kind.name, severity: kind.severity, nodeId: ownerOf(kind, nodeId) };
      if (!kind.hasManySubjects || chosen.length === 0)
        return chosen.map(({ name: subject, count = 1 }) => ({ ...common, subject, count }));
      const fingerprints = chosen.map(fingerprintOf).join(" ");
      // A member of 0.7.0 keeps one acceptance for each subject.
      return { ...common, subject: fingerprintOf({ name: fingerprints }), count: 1, fingerprints };
    }),
  );
}

/** Takes the fingerprints of `added` out of the earlier acceptances. */
function without(earlier: readonly Acceptance[], added: readonly Acceptance[]): readonly Acceptance[] {
  const renewed = new Set(added.flatMap(({ fingerprints }) => fingerprints?.split(" ") ?? []));
  return earlier.flatMap((each) => {
    const left = each.fingerprints?.split(" ").filter((fingerprint) => !renewed.has(fingerprint));
    if (left === undefined) return each;
    return left.length === 0 ? [] : { ...each, fingerprints: left.join(" ") };
  });
}

/** Keeps the last acceptance of each subject. */
function distinct(all: readonly Acceptance[]): readonly Acceptance[] {
  return [...new Map(all.map((each) => [`${each.kind} ${each.nodeId} ${each.subject}`, each])).values()];
}
