/**
 * `sys/control-group` and `sys/approvals`. All of them run in the namespace of the client's token, which has its entity and
 * its groups. Only an approval needs a rule, as in Vault: the others show or end what already concerns the entity.
 */
import {
  type CoreServices,
  defineSystemPath,
  type SystemBackend,
  type SystemContext,
  type SystemPath,
} from "@strongroom/core/endpoint";
import type { Identity } from "@strongroom/core/identity";
import type { JsonMembers } from "@strongroom/core/request";
import { invalidField, type LogicalResponse, NEEDS_PREPARE, refused } from "@strongroom/logical";
import { accessPath } from "./access.ts";
import { counted } from "./approval-metrics.ts";
import { withAwaited } from "./awaited-people.ts";
import { checkedReason, requireEntity, requireOpen, requireRequest } from "./checks.ts";
import {
  isApproverOf,
  rebased,
  requireApprover,
  requireInvolved,
  requireRequester,
  requireRuleOrFolder,
  storeApproval,
  withApproval,
} from "./decisions.ts";
import { emergenciesFor } from "./emergencies.ts";
import { type FoundRequest, HeldRequests, type RequestServices } from "./held-requests.ts";
import { type Inspector, isOutdated, withHeldWrite } from "./held-write.ts";
import { applyApproved, isReadyToApply, prepareApproved } from "./last-approval.ts";
import { obstacleOfMove } from "./moved-secrets.ts";
import { abandon, webhookPath } from "./notices.ts";
import { endIfFutile, obstacleOf } from "./obstacle.ts";
import { requestBody, summaryOf } from "./request-body.ts";
import { type HeldRequest, idAt } from "./request-rows.ts";
import { runHeld } from "./run-held.ts";
import { secretsEffect } from "./secrets-effect.ts";
import { shownRequest } from "./shown-request.ts";
import { approvalsWatchPath } from "./watch.ts";

type Services = RequestServices &
  Inspector["services"] &
  Pick<CoreServices, "budgets" | "changes" | "standing" | "streams" | "wrapper">;

const OWN = { access: "authenticated", follows: "token" } as const;
const ID = { accessor: { type: "string", description: "The ID of the request.", default: "" } } as const;
const SHOW_FIELDS = {
  values: {
    type: "bool",
    description:
      "Add the old and new values of a secret's keys. The client must be allowed to read it, and this is audited as a read.",
    default: false,
  },
  holders: { type: "bool", description: "For a policy, list who gains and loses.", default: true },
} as const;
const CHANGE_ID = {
  type: "string",
  description: "The id of the change that the approver saw. The approval is refused if the object has changed since.",
  default: "",
} as const;
const MAX_PAGE = 200;
const STEPS_OF_A_REQUEST = 500;

export function approvalPaths(services: Services, systems: () => readonly SystemBackend[]): readonly SystemPath[] {
  const inspector = (context: SystemContext): Inspector => ({ services, systems: systems(), context });
  const find = (context: SystemContext, id: string): FoundRequest =>
    requireRequest(new HeldRequests(services, context, context.namespace), id);
  return [
    defineSystemPath({
      ...OWN,
      pattern: "control-group/request",
      effect: "session",
      fields: { ...ID, ...SHOW_FIELDS },
      operations: {
        update: {
          summary: "Show a request for approval, and what it would change.",
          // The holders of a policy are too many rows to guard.
          preparesOnDemand: true,
          prepare: (context, fields) =>
            shownRequest(inspector(context), find(context, fields.get("accessor")), { holders: true }),
          handler: async (context, fields) => {
            const found = find(context, fields.get("accessor"));
            requireInvolved(found, context.identity);
            const ended = await endIfFutile(inspector(context), found);
            const data = await shownRequest(inspector(context), ended ?? found, { values: fields.get("values") });
            const hasHolders = fields.get("holders") && "policy" in Object(data["change"]);
            if (hasHolders && !context.prepared) return NEEDS_PREPARE;
            const body = hasHolders ? (context.prepared as JsonMembers) : data;
            return { kind: "data", data: await withAwaited(ended ?? found, body) };
          },
        },
      },
      synopsis: "A request, its state, its approvals and its change.",
      description: "Only its requester and its approvers see it. The values of secret parameters are hidden.",
    }),
    defineSystemPath({
      ...OWN,
      pattern: "control-group/authorize",
      effect: "setting",
      access: "policy",
      batch: "writes",
      fields: { ...ID, change_id: CHANGE_ID },
      operations: {
        update: {
          summary: "Approve a request.",
          preparesOnDemand: true,
          prepare: (context, fields) =>
            prepareApproved({ ...inspector(context), services }, find(context, fields.get("accessor"))),
          handler: async (context, fields) => {
            const found = find(context, fields.get("accessor"));
            const entityId = requireApprover(found, context);
            requireRuleOrFolder(services.policies.aclOf(context.transaction, context.token, "write"), found, context);
            const write = await withHeldWrite(inspector(context), found, (held) => held);
            if (!write && (await failsAsFutile(inspector(context), found))) return { kind: "empty" };
            // Released clients expect no error for the approval of a write with an old `cas`.
            const ended = write && (await endIfFutile(inspector(context), found));
            if (ended !== undefined) return { kind: "data", data: await shownRequest(inspector(context), ended) };
            // The object cannot be read once the transaction has written.
            const { change, ...shown } = await shownRequest(inspector(context), found);
            const approved = {
              ...found,
              request: withApproval(rebased(found, write, fields.get("change_id")), context),
            };
            const request = isReadyToApply(approved)
              ? await applyApproved({ ...inspector(context), services }, approved)
              : storeApproval(found, approved.request, { write, entityId });
            if (request === "needs-prepare") return NEEDS_PREPARE;
            if (approved.request !== found.request) {
              found.requests.noteDecision(entityId, request);
              context.doAfterCommit(counted(services, "approval"));
            }
            const current = change ? { ...(change as JsonMembers), outdated: false } : null;
            return { kind: "data", data: { ...shown, ...summaryOf({ ...found, request }), change: current } };
          },
        },
      },
      synopsis: "Approve a request.",
      description:
        "The client's entity must be in a group that the request names, and must not be the requester. If the object of a " +
        "write has changed since earlier approvals, they no longer count, and a write of secrets ends. The last approval applies a write of secrets.",
    }),
    defineSystemPath({
      ...OWN,
      pattern: "approvals/refuse",
      effect: "setting",
      fields: { ...ID, reason: { type: "string", description: "The reason for the requester.", default: "" } },
      operations: {
        update: {
          summary: "Refuse a request.",
          handler: (context, fields) => {
            const found = find(context, fields.get("accessor"));
            const reason = checkedReason(fields.get("reason"));
            const entityId = requireApprover(found, context);
            const ended = abandon(found, { state: "refused", entityId, reason });
            found.requests.noteDecision(entityId, found.request);
            context.doAfterCommit(counted(services, "refusal"));
            return { kind: "data", data: requestBody(ended, systems()) };
          },
        },
      },
      synopsis: "Refuse a request.",
      description: "One approver's refusal ends a request that has not run, whatever approvals it has.",
    }),
    defineSystemPath({
      ...OWN,
      pattern: "approvals/withdraw",
      effect: "setting",
      fields: ID,
      operations: {
        update: {
          summary: "Withdraw a request.",
          handler: (context, fields) => {
            const found = find(context, fields.get("accessor"));
            requireRequester(found, context.identity);
            requireOpen(found.request);
            const ended = abandon(found, { state: "withdrawn", entityId: found.request.requesterId, reason: "" });
            context.doAfterCommit(counted(services, "withdrawal"));
            return { kind: "data", data: requestBody(ended, systems()) };
          },
        },
      },
      synopsis: "Withdraw a request.",
      description: "Any token of the requester's entity can do so.",
    }),
    defineSystemPath({
      ...OWN,
      pattern: "approvals/run",
      effect: "session",
      fields: ID,
      operations: {
        update: {
          summary: "Run an approved request.",
          handler: async (context, fields) => {
            const found = find(context, fields.get("accessor"));
            requireRequester(found, context.identity);
            if (found.request.subject.kind === "access")
              throw refused("a membership begins by itself, with its last approval");
            // The gatekeeper judges an approved one, unless a move has taken its requester's share to the new path.
            const isPending = found.requests.stateOf(found.request) === "pending";
            const isJudgedHere = isPending || (await obstacleOfMove(services, found)) !== undefined;
            if (isJudgedHere && (await failsAsFutile(inspector(context), found))) return { kind: "empty" };
            return runHeld(services, context, found);
          },
        },
      },
      synopsis: "Run an approved request without its wrapping token.",
      description:
        "It runs once, with the client's token, which must be of the requester's entity. The response is that of the request. " +
        "A write that its last approval has applied is not made again: its response is returned, once.",
    }),
    listPath(services, systems),
    accessPath(services),
    approvalsWatchPath(services, systems),
    webhookPath(services),
  ];
}

/** Ends a request that can never run. An error would undo that, so the call is repeated after the commit, and fails then. */
async function failsAsFutile(inspector: Inspector, found: FoundRequest): Promise<boolean> {
  const ended = await endIfFutile(inspector, found);
  const { context } = inspector;
  if (ended !== undefined) context.forwarded = { ...context.request, id: `${context.request.id}.1` };
  return ended !== undefined;
}

function listPath(services: Services, systems: () => readonly SystemBackend[]): SystemPath {
  return defineSystemPath({
    ...OWN,
    pattern: "approvals",
    fields: {
      mine: { type: "bool", description: "List the client's own requests, also ended ones.", default: false },
      decided: {
        type: "bool",
        description: "List the last 100 requests that the client has approved or refused, the newest decision first.",
        default: false,
      },
      all: { type: "bool", description: "Also list open requests that do not wait for the client.", default: false },
      after: { type: "string", description: "The value of next in the previous page.", default: "" },
      limit: { type: "int", description: `The size of a page, at most ${MAX_PAGE}.`, default: 100 },
    },
    operations: {
      read: {
        summary: "List the requests that wait for the client's approval.",
        handler: async (context, fields) => {
          const { identity, pacer } = context;
          const entity = requireEntity(identity);
          const [after, limit] = [fields.get("after"), fields.get("limit")];
          if (limit < 1 || limit > MAX_PAGE) throw invalidField(`limit must be from 1 to ${MAX_PAGE}`);
          const requests = new HeldRequests(services, context, context.namespace);
          const inspector = { services, systems: systems(), context };
          if (fields.get("mine")) return await wholeList(inspector, requests, requests.ofEntity(entity.id));
          if (fields.get("decided")) return await wholeList(inspector, requests, historyOf(requests, identity));
          const queue = await requests.queueOf(identity);
          const waits = (request: HeldRequest, { outdated, state }: JsonMembers): boolean =>
            requests.identityOf(request.requesterId) !== undefined &&
            (outdated === true || (state === "pending" && !requests.hasApproval(request, entity.id)));
          const emergencies = after === "" ? await emergenciesFor(requests, identity) : [];
          const told = emergencies.length > 0 && { emergencies };
          const page: JsonMembers[] = [];
          let last = after;
          for (const position of queue.filter((each) => each > after)) {
            if (page.length === limit) return { kind: "data", data: { requests: page, next: last, ...told } };
            await pacer.step(STEPS_OF_A_REQUEST);
            last = position;
            const request = requests.get(idAt(position));
            if (request === undefined || requests.isFrom(request, identity)) continue;
            const body = await listed(inspector, { requests, request });
            if (fields.get("all") || waits(request, body))
              page.push({ ...body, ...(await prospects(inspector, { requests, request })) });
          }
          return { kind: "data", data: { requests: page, next: "", ...told } };
        },
      },
    },
    synopsis: "The requests that wait for the client's approval, or its own.",
    description:
      "The oldest comes first. It needs no rule of its own. The first page also has the emergencies of the last seven days, in which " +
      "a client has passed a protection that this one approves for.",
  });
}

/** Answers with a list that is bounded, and so needs no pages. */
async function wholeList(
  inspector: Inspector,
  requests: HeldRequests,
  all: readonly HeldRequest[],
): Promise<LogicalResponse> {
  const bodies: JsonMembers[] = [];
  for (const request of all) {
    await inspector.context.pacer.step(STEPS_OF_A_REQUEST);
    const found = { requests, request };
    bodies.push({ ...(await listed(inspector, found)), ...(await prospects(inspector, found)) });
  }
  return { kind: "data", data: { requests: bodies, next: "" } };
}

/** A former approver no longer sees the requests of a group. */
function historyOf(requests: HeldRequests, identity: Identity): readonly HeldRequest[] {
  const decided = requests.decidedBy(requireEntity(identity).id);
  return decided.filter((request) => isApproverOf({ requests, request }, identity)).reverse();
}

/** Adds `outdated` to a write that needs its approvals again. */
async function listed(inspector: Inspector, found: FoundRequest): Promise<JsonMembers> {
  const outdated = found.request.approvals.length > 0 && (await withHeldWrite(inspector, found, isOutdated));
  return { ...requestBody(found, inspector.systems), ...(outdated && { outdated }) };
}

/** Returns what a request would change, and why it can never run. A list cannot write, so it does not end such a request. */
async function prospects(inspector: Inspector, found: FoundRequest): Promise<JsonMembers> {
  const obstacle = await obstacleOf(inspector, found);
  return { ...(await secretsEffect(inspector, found, "brief")), ...(obstacle && { obstacle }) };
}
