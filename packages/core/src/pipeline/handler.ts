/** The stage that runs the code of an engine or endpoint. */
import {
  type Call,
  callOf,
  helpFor,
  LogicalError,
  type LogicalResponse,
  type RevocationCheck,
  runCall,
} from "@strongroom/logical";
import type { Logger } from "@strongroom/runtime";
import type { CoreServices } from "../endpoint/services.ts";
import { SystemContext } from "../endpoint/system-context.ts";
import { accessOf } from "../endpoint/system-path.ts";
import { isLogin, isPlugin, type Target } from "../endpoint/target.ts";
import type { MfaQuestion } from "../identity/mfa/approvals.ts";
import { type Admitted, noHandler } from "./admit.ts";
import { filteredList } from "./filtered-list.ts";
import { listPage, needsListPage } from "./list-page.ts";
import { type Answer, MUST_PREPARE, MUST_WRITE, type Restart } from "./outcome.ts";
import { answerPlan } from "./recovery-plan.ts";
import type { Attempt, RequestState } from "./request-state.ts";
import { serveFromSnapshot } from "./snapshot-request.ts";

type Response = LogicalResponse | Promise<LogicalResponse>;

/** Returns a restart if the handler needs a transaction that writes, or the result of its `prepare`. */
export function unmetNeed({ state, mode }: Attempt, { definition }: Call): Restart | undefined {
  if (definition.writes === true && mode === "read") return MUST_WRITE;
  const prepares = definition.prepare !== undefined && (definition.preparesOnDemand !== true || state.stale);
  return prepares && state.prepared === undefined ? MUST_PREPARE : undefined;
}

/** Runs the operation's `prepare`, which may call other systems, once the request is in the audit log. */
export async function prepare(
  { services, state, tx, meter }: Attempt,
  { target, asked, context }: Admitted,
): Promise<Extract<Restart, { readonly reason: "prepared" }>> {
  await state.trail.written();
  const { definition, fields } = callOf(target.match, asked, context);
  const { deadlineMs, signal } = state.request;
  const { logger, metrics } = services.dependencies;
  const kdf = meter.hasher(services.dependencies.kdf);
  const isDisabled = (name: string): boolean => {
    const aliasCase = target.backend.aliasCase?.(context.storage);
    return services.identities.entities.isLockedOut(tx, { mountAccessor: context.mount.accessor, name, aliasCase });
  };
  const isAnyRevoked: RevocationCheck = (certificates) => services.revocations.isAnyRevoked(tx, certificates);
  const preparing = Object.assign(context, { kdf, logger, metrics, isDisabled, isAnyRevoked, deadlineMs, signal });
  const prepared = meter.pacer.timed(async () => definition.prepare?.(preparing, asked, fields));
  const value = await (isLogin(target) ? prepared.catch(withholding(state.request.path, logger)) : prepared);
  return { kind: "restart", reason: "prepared", value };
}

/** Has an MFA service decide on a login, once the request is in the audit log. */
export async function askSecondFactor(
  { dependencies }: CoreServices,
  state: RequestState,
  question: MfaQuestion,
): Promise<void> {
  await state.trail.written();
  const asked = question.ask(state.request, dependencies);
  const approval = await asked.catch(withholding(state.request.path, dependencies.logger));
  state.approvals = [...(state.approvals ?? []), approval];
}

/** Logs the words of another system in the error of a login, and throws the error without them. */
export function withholding(path: string, logger: Logger): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof LogicalError) || error.summary === undefined) throw error;
    const { summary, ...options } = error;
    logger.warn("a login has failed at its provider", { path, reason: error.message });
    throw new LogicalError(error.code, summary, options);
  };
}

/** Runs the handler: on the current rows or those of a loaded snapshot, and repeatedly for a filtered list. */
export function callHandler(attempt: Attempt, admitted: Admitted, call: Call): Response {
  const { target, context, showsKey, snapshotUse: use, plan } = admitted;
  const { request } = call;
  // The list of a plugin is narrowed after its call.
  if (isPlugin(target)) return runCall(call, context);
  if (request.operation === "list" && needsListPage(request.query, call.route.fields)) {
    return listPage({
      query: request.query,
      list: (query) => callHandler(attempt, admitted, callOf(target.match, { ...request, query })),
      pacer: attempt.meter.pacer,
    });
  }
  if (showsKey !== undefined) return filtered(attempt, admitted, call, showsKey);
  if (use === undefined) return runCall(call, context);
  const { services, tx, state, bearer } = attempt;
  const served = serveFromSnapshot(services, tx, { use, state, target, bearer, call, context });
  return plan === undefined ? served : served.then((response) => answerPlan(response, plan, use));
}

/** Answers `?help=1`, which every valid token may request. */
export function help({ services, state: { request, trail }, tx, target }: Attempt): Answer {
  trail.request(services.auditTable.settings(tx));
  const body = target && helpOf(target, services.dependencies.version);
  if (body === undefined) throw noHandler(request.path);
  return { kind: "answer", result: { kind: "plain", status: 200, body } };
}

function filtered(
  attempt: Attempt,
  admitted: Admitted,
  { request, fields }: Call,
  shows: (key: string) => boolean,
): Response {
  const { match } = admitted.target;
  const declared = match?.route.fields ?? {};
  const unfiltered = { ...admitted, showsKey: undefined };
  if (admitted.context instanceof SystemContext) admitted.context.showsKey = shows;
  return filteredList({
    query: request.query,
    limit: "after" in declared && "limit" in declared ? Number(fields.get("limit") ?? 0) : 0,
    list: (query) => callHandler(attempt, unfiltered, callOf(match, { ...request, query })),
    shows,
    pacer: attempt.meter.pacer,
  });
}

function helpOf(target: Target, version: string): ReturnType<typeof helpFor> {
  const { backend, below } = target;
  if (target.kind === "engine") return helpFor(backend, below, version);
  return helpFor(backend, below, version, (path) => accessOf(target.system.declaration(path)));
}
