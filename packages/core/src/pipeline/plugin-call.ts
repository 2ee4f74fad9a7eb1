/**
 * The call of a plugin (ADR 151). The request's transaction has committed the token's use, its approval and its idempotency
 * key, and the audit record is written. The plugin is then called once, and `plugin-grant.ts` stores what it grants.
 */
import {
  type JsonValue,
  type LogicalRequest,
  type LogicalResponse,
  type PluginAnswer,
  RawJson,
} from "@strongroom/logical";
import { asError, present, utf8 } from "@strongroom/runtime";
import type { EngineTarget } from "../endpoint/target.ts";
import { errorOf, invalidAnswer, notRunning } from "../plugins/failures.ts";
import { objectOf } from "../plugins/plugin-help.ts";
import { grantOf } from "../plugins/plugin-logins.ts";
import { pluginObstacle } from "../plugins/plugin-obstacle.ts";
import type { CoreResult } from "../request/request.ts";
import type { Admitted } from "./admit.ts";
import { settlingCommands } from "./engine-effect.ts";
import { filteredList } from "./filtered-list.ts";
import { listPage } from "./list-page.ts";
import { answeredHeaders } from "./mount-headers.ts";
import type { PluginOutcome } from "./outcome.ts";
import { authorize } from "./permit.ts";
import { grantAnswer } from "./plugin-grant.ts";
import { askPlugin, fail } from "./plugin-request.ts";
import { checkRoleRate } from "./rate-limit.ts";
import { watchRehearsal } from "./rehearsal-write.ts";
import type { Attempt } from "./request-state.ts";
import { resolvedRequest } from "./resolved-request.ts";

type Success = Exclude<PluginAnswer, { readonly kind: "error" }>;

/** Ends the request's transaction. Throws `LogicalError` if the plugin may not run. */
export function beginPluginCall(attempt: Attempt, admitted: Admitted, target: EngineTarget): PluginOutcome {
  const { services, state, tx, bearer } = attempt;
  const plugin = present(target.engine.entry.plugin, "the mount is a plugin's");
  const obstacle = pluginObstacle(services.namespaceKeys, tx, plugin);
  if (obstacle !== undefined) throw Object.assign(errorOf(notRunning(obstacle)), { fromState: true });
  if (state.changes) watchRehearsal(attempt, admitted);
  state.once?.claim(tx, resolvedRequest(state, target));
  const place = { namespace: state.namespace, path: target.path };
  const needsRole =
    bearer === undefined &&
    (services.quotas.latest().rules.needsRole(place) || services.leaseQuotas.rules(tx).needsRole(place));
  return { kind: "plugin", run: () => callPlugin(attempt, admitted, target, needsRole) };
}

async function callPlugin(
  attempt: Attempt,
  admitted: Admitted,
  target: EngineTarget,
  needsRole: boolean,
): Promise<CoreResult> {
  const { services, state } = attempt;
  const { asked } = admitted;
  let role: string | undefined;
  try {
    role = needsRole ? await roleOf(attempt, target, asked) : undefined;
    if (role !== undefined) checkRoleRate(services, state, target, role);
  } catch (error) {
    await releaseKey(attempt);
    throw error;
  }
  if (asked.operation === "list" && (admitted.showsKey !== undefined || asked.query.has("search"))) {
    return grantAnswer(attempt, admitted, target, { response: await narrowedList(attempt, admitted, target) });
  }
  state.tookEffect ||= state.changes;
  const answer = await askPlugin(attempt, target, "request", asked);
  if (answer.kind === "error") {
    if (answer.reason !== "unknown-outcome") await releaseKey(attempt);
    return fail(attempt, errorOf(answer));
  }
  const response = responseOf(answer, target, role);
  const wrapTtlSeconds = "wrapTtlSeconds" in answer ? answer.wrapTtlSeconds : undefined;
  const data = answer.kind === "auth" && answer.data !== undefined ? new RawJson(utf8(answer.data)) : undefined;
  return grantAnswer(attempt, admitted, target, { response, wrapTtlSeconds, loginData: data });
}

/** A plugin that refuses to tell the role will refuse the login too. */
async function roleOf(attempt: Attempt, target: EngineTarget, asked: LogicalRequest): Promise<string | undefined> {
  const answer = await askPlugin(attempt, target, "resolve-role", asked);
  if (answer.kind === "error" && answer.status >= 500) return fail(attempt, errorOf(answer));
  return answer.kind === "name" ? answer.name : undefined;
}

/** As after any refusal, the client may use its idempotency key again. If this fails, a repetition gets `outcome_unknown`. */
async function releaseKey({ services, state }: Attempt): Promise<void> {
  const { once } = state;
  if (once === undefined) return;
  try {
    await settlingCommands(services, state).write((tx) => once.release(tx));
  } catch (error) {
    services.dependencies.logger.warn("the idempotency key of a refused call stays in use", { error: asError(error) });
  }
}

function responseOf(answer: Success, { engine, below }: EngineTarget, role: string | undefined): LogicalResponse {
  if (answer.kind === "existence" || answer.kind === "name")
    throw invalidAnswer(`an answer of the kind ${answer.kind}`);
  const { warnings = [] } = answer;
  const headers = answeredHeaders(engine.entry, answer.headers && new Map(Object.entries(answer.headers)));
  switch (answer.kind) {
    case "data": {
      const response = {
        kind: "data",
        data: new RawJson(utf8(answer.data)),
        warnings,
        ...(headers && { headers }),
      } as const;
      const { lease } = answer;
      if (lease === undefined) return response;
      // Version 1 of Vault's KV plugin uses a lease only to say how long a value may be cached.
      return engine.entry.type === "kv" ? { ...response, ttlSeconds: lease.ttlSeconds } : { ...response, lease };
    }
    case "auth":
      return { kind: "auth", grant: grantOf({ ...answer.login, ...(role && { role }) }, below), warnings };
    case "raw": {
      const { status, contentType } = answer;
      const body = Uint8Array.fromBase64(answer.body);
      const all = new Map([...(headers ?? []), ...Object.entries(answer.protocolHeaders ?? {})]);
      return { kind: "raw", status, body, headers: all, ...(contentType && { contentType }) };
    }
    case "redirect": {
      const all = new Map([...(headers ?? []), ["Location", answer.location]]);
      return { kind: "raw", status: 307, body: new Uint8Array(0), headers: all };
    }
    case "empty":
    case "not-found":
      return { kind: answer.kind, warnings };
  }
}

/** Applies a policy's filter and the parameter `search` to the plugin's keys. */
function narrowedList(attempt: Attempt, admitted: Admitted, target: EngineTarget): Promise<LogicalResponse> {
  const { services, state, meter } = attempt;
  const { asked } = admitted;
  const { pacer } = meter;
  const list = async (query: LogicalRequest["query"]): Promise<LogicalResponse> => {
    // The plugin's pages would be cut before the filter.
    const whole = new Map([...query].filter(([name]) => name !== "limit"));
    const answer = await askPlugin(attempt, target, "request", { ...asked, query: whole });
    if (answer.kind === "error") return fail(attempt, errorOf(answer));
    const response = answer.kind === "data" ? listingIn(answer) : responseOf(answer, target, undefined);
    if (admitted.showsKey === undefined) return response;
    return settlingCommands(services, state).read((tx) => {
      const question = { asked, operation: asked.operation, snapshotUse: undefined };
      const { showsKey: shows = () => true } = authorize({ ...attempt, tx, mode: "read" }, question);
      return filteredList({ query, limit: 0, list: () => response, shows, pacer });
    });
  };
  const { query } = asked;
  return query.has("search") || query.has("limit") ? listPage({ query, list, pacer }) : list(query);
}

/** A list without the member `keys` is empty. */
function listingIn({ data, warnings = [] }: Success & { readonly kind: "data" }): LogicalResponse {
  const object = objectOf(data);
  const [keys, info] = [object.get("keys"), object.get("key_info")];
  const names = keys?.kind === "array" ? keys.elements().flatMap((key) => key.asString() ?? []) : [];
  const members = info?.isObject() ? info.members() : [];
  const known = new Map<string, JsonValue>(members.map(({ key, value }) => [key, new RawJson(value.bytes())]));
  return { kind: "data", data: { keys: names, key_info: known }, warnings };
}
