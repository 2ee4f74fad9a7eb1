/** `sys/change`: sets and removes keys of many secrets, whole or not at all, and undoes no other client's write (ADR 114). */
import { isWithin, type Namespace } from "@strongroom/core/common";
import { defineSystemPath, type SystemBackend, type SystemPath, targetOf } from "@strongroom/core/endpoint";
import { type FieldSchemas, LogicalError, type LogicalResponse, refused } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { clusterVersionOf, VERSION_OF } from "@strongroom/storage";
import { MAX_WRITES, requireBatchClient } from "../batch/batch-write.ts";
import { planned } from "../common/planned.ts";
import { editsOf } from "./change-body.ts";
import { conflictsOf, type PlannedSecret, planChange, seenOf } from "./change-plan.ts";
import { requireApproved, requireRequest } from "./checks.ts";
import { ended, type HoldServices, hold } from "./gatekeeper.ts";
import { type Applier, applyPlan, prepareChange } from "./held-change.ts";
import { HeldRequests } from "./held-requests.ts";
import { predatesRestore, RESTORED } from "./obstacle.ts";
import type { SecretsSubject, SentKeys } from "./request-rows.ts";

const FIELDS = {
  secrets: {
    type: "json",
    secret: true,
    size: "body",
    description:
      `A list of up to ${MAX_WRITES} secrets. Each has its path, such as secret/data/app, and the version and the ` +
      "created_time that you have read, or version 0 if there was no secret. set maps keys to their new values, and " +
      "remove lists keys. In place of both, revert_to names the version whose values come back, or 0 to delete the secret.",
  },
  sources: {
    type: "json",
    secret: false,
    size: "body",
    description:
      "For a promotion: maps the path of a secret to the path and the version from which its new values come, or " +
      "version 0 in an engine without versions. Marks and searches then follow these values. The change is refused once that version is gone.",
  },
  apply_on_approval: {
    type: "bool",
    description: "If a gate holds the change, answer with 200 and a wrapping token in place of the error request_held.",
    default: false,
  },
} as const satisfies FieldSchemas;

export function changePath(
  services: Applier["services"] & HoldServices,
  systems: () => readonly SystemBackend[],
): SystemPath {
  return defineSystemPath({
    pattern: "change",
    effect: "session",
    access: "authenticated",
    follows: "token",
    batch: "writes",
    appliesOnApproval: true,
    omitsAuditedBody: true,
    fields: FIELDS,
    operations: {
      update: {
        summary: "Change keys of many secrets, all or nothing.",
        handler: async (context, fields, asked) => {
          requireBatchClient(context);
          const { transaction: tx, nowMs, bearer, request, namespace: home } = context;
          const applier = { services, systems: systems(), context };
          if (request.approved !== undefined) return await runApproved(applier, request.approved);
          const requester = { services, tx, nowMs, bearer };
          const scope = { ...requester, systems: applier.systems, request, home };
          const plan = await planChange(scope, editsOf(fields.get("secrets"), fields.get("sources")));
          const batch = context.batchOf(plan.map(({ write }) => write));
          const gate = await batch.gate();
          requireNoConflict(plan);
          if (gate === undefined)
            return { kind: "data", data: { secrets: await applyPlan(scope, plan, () => batch.write(gate)) } };
          requireHoldable(applier, plan);
          const held = await batch.hold(gate, (sent) => {
            const target = present(
              targetOf(applier.systems, services.mounts.table(tx, "read"), request.path),
              "it is served",
            );
            return hold(
              { ...requester, gate, request: sent, target, asked, origin: context.origin },
              {
                secrets: subjectOf(plan),
                change: { seen: seenOf(plan) },
                sent: plan.map(sentKeysOf),
                expectsHold: fields.get("apply_on_approval"),
              },
            );
          });
          context.answerWrap(held.result.wrap);
          context.doAfterCommit(held.afterCommit);
          return { kind: "empty", status: held.result.status, warnings: held.result.warnings };
        },
      },
    },
    synopsis: "A change of many secrets that undoes no other client's write.",
    description:
      "It needs no rule of its own. Each secret is authorized, limited and audited like a single write, and one that exists " +
      "needs read too, or a share as proposer. The change is refused if one of its keys no longer has the value that you have read. " +
      "Other keys may have changed, but for a proposer any later version is a conflict. If a gate stops any secret, the whole change is held for the approvers of all gates. The last approval applies it.",
  });
}

/** It has a path of its own, because a server without it would ignore a field of `sys/change`, and write. */
export function changePlanPath(services: Applier["services"], systems: () => readonly SystemBackend[]): SystemPath {
  return defineSystemPath({
    pattern: "change-plan",
    effect: "none",
    access: "authenticated",
    follows: "token",
    batch: "writes",
    omitsAuditedBody: true,
    fields: FIELDS,
    operations: {
      update: {
        summary: "Make the checks of a change, and write nothing.",
        handler: (context, fields) => {
          requireBatchClient(context);
          const { transaction: tx, nowMs, bearer, request, namespace: home } = context;
          const scope = { services, tx, nowMs, bearer, systems: systems(), request, home };
          const edits = editsOf(fields.get("secrets"), fields.get("sources"));
          return planned(context, async () => {
            const plan = await planChange(scope, edits);
            const batch = context.batchOf(plan.map(({ write }) => write));
            const gate = await batch.plannedGate();
            requireNoConflict(plan);
            if (gate === undefined) await batch.rehearse();
            else requireHoldable({ context }, plan);
            return { needs_approval: gate !== undefined };
          });
        },
      },
    },
    synopsis: "The plan of a change of many secrets.",
    description:
      'It needs no rule of its own, and takes the fields of sys/change. "refusal" has the error that the change would get now. ' +
      'If that is empty, "needs_approval" says whether a gate would hold it.',
  });
}

/** The pipeline ends the request, in the same transaction. */
async function runApproved(applier: Applier, id: string): Promise<LogicalResponse> {
  const { services, context } = applier;
  const found = requireRequest(new HeldRequests(services, context, context.namespace), id);
  requireApproved(found);
  if (predatesRestore(services, found)) return { kind: "refusal", error: ended(found, RESTORED) };
  const payload = present(found.requests.payloadOf(found.request), "an open change has its payload");
  const change = present(payload.change, "the request is a change");
  const readiness = await prepareChange(applier, found, { ...payload, change });
  if ("obstacle" in readiness) return { kind: "refusal", error: ended(found, readiness.obstacle) };
  const request = await readiness.apply();
  found.requests.save(request);
  return { kind: "data", data: { secrets: request.applied ?? [] } };
}

function requireNoConflict(plan: readonly PlannedSecret[]): void {
  const conflicts = conflictsOf(plan);
  if (conflicts === undefined) return;
  const options = { fromState: true, subcode: "change_conflict" };
  throw new LogicalError("check_and_set_mismatch", `nothing was changed, because ${conflicts}`, options);
}

function requireHoldable({ context }: Pick<Applier, "context">, plan: readonly PlannedSecret[]): void {
  // A member of the previous release could neither show nor apply it.
  if (
    plan.some(({ edit }) => edit.revertTo !== undefined) &&
    clusterVersionOf(context.transaction) < VERSION_OF.changeLog
  )
    throw refused("a revert cannot wait for approval until all members are upgraded");
  // The new values would wait in the token's namespace, outside of that seal.
  const hasOwnSeal = (namespace: Namespace | undefined): boolean =>
    namespace !== undefined &&
    !isWithin(context.namespace, namespace) &&
    (namespace.seal !== undefined || hasOwnSeal(namespace.parent));
  if (plan.some(({ place }) => hasOwnSeal(place?.namespace)))
    throw refused("this change needs approval in a namespace with a seal of its own: log in to that namespace");
}

function sentKeysOf({ edit: { path, keys }, place }: PlannedSecret): SentKeys {
  const named = (isRemoval: boolean) => [...keys].flatMap(([key, value]) => (!value === isRemoval ? key : []));
  return { name: place?.name ?? path, written: named(false), removed: named(true) };
}

function subjectOf(plan: readonly PlannedSecret[]): SecretsSubject {
  const [first = "", ...others] = plan.map(({ edit, place }) => place?.name ?? edit.path);
  const verb = plan.every(({ edit }) => edit.revertTo !== undefined) ? "Revert" : "Change";
  if (others.length === 0) return { name: first, title: `${plan[0]?.edit.version === 0 ? "Create" : verb} ${first}` };
  const segments = first.split("/").slice(0, -1);
  const folders = segments.map((_segment, index) => `${segments.slice(0, index + 1).join("/")}/`);
  const name = folders.findLast((folder) => others.every((each) => each.startsWith(folder))) ?? "";
  return { name, title: `${verb} ${plan.length} secrets in ${name || "several engines"}` };
}
