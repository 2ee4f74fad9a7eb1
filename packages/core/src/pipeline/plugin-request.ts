/** What a plugin gets of a request, and the questions that precede its call. */
import { createHash } from "node:crypto";
import {
  type Caller,
  DEFAULT_JSON_LIMITS,
  isScan,
  type LogicalRequest,
  type PluginAnswer,
  type PluginCall,
  type PluginCaller,
  type PluginRequest,
  RawJson,
  UNAUTHENTICATED_JSON_LIMITS,
} from "@strongroom/logical";
import { fromUtf8, present } from "@strongroom/runtime";
import type { EngineTarget } from "../endpoint/target.ts";
import { expected } from "../plugins/failures.ts";
import { accessOfRoute } from "../plugins/plugin-backend.ts";
import { pluginHelp } from "../plugins/plugin-help.ts";
import { certificatesOf } from "../plugins/plugin-logins.ts";
import { checkWritable } from "./authorize.ts";
import { withholding } from "./handler.ts";
import type { PluginOutcome, Restart } from "./outcome.ts";
import { revokeUnleased } from "./plugin-grant.ts";
import { type Attempt, takesBody } from "./request-state.ts";
import { logicalRequest } from "./resolve.ts";

/** Sends one of the calls of a request. The client's departure does not end it, since its answer may have to be revoked. */
export function askPlugin(
  attempt: Attempt,
  target: EngineTarget,
  kind: Extract<PluginCall, { readonly request: PluginRequest }>["kind"],
  asked: LogicalRequest,
): Promise<PluginAnswer> {
  const { services, state } = attempt;
  const { mount, match } = target;
  const { id, operation, path, remoteAddress, clientCertificates, headers, caller } = asked;
  const request: PluginRequest = {
    id,
    operation: isScan(asked) ? "scan" : operation,
    path,
    data: dataOf(asked),
    remoteAddress,
    certificates: certificatesOf(clientCertificates),
    headers: headers && Object.fromEntries(headers),
    caller: caller && callerFor(mount.uuid, caller),
    wrapTtlSeconds: state.request.wrapTtlSeconds,
  };
  const access = accessOfRoute(present(match, "a plugin has all paths").route);
  const onLate = async (answer: PluginAnswer): Promise<void> => {
    if (answer.kind === "data" && answer.lease !== undefined) await revokeUnleased(attempt, target, answer.lease);
  };
  return services.plugins.call(mount.uuid, { kind, request }, state.request, {
    access,
    readIndex: state.readIndex,
    onLate,
  });
}

/**
 * Has the pipeline ask whether a write creates or updates, which the policies must know. Only a client that may do one of them
 * reaches the plugin. Throws `PermissionDeniedError`.
 */
export function askExistence(attempt: Attempt, target: EngineTarget): Restart {
  const { services, state, tx, bearer, mode } = attempt;
  const { request } = state;
  if (bearer !== undefined) checkWritable(services, tx, { bearer, request, target, mode });
  const body = state.body.object(bearer === undefined ? UNAUTHENTICATED_JSON_LIMITS : DEFAULT_JSON_LIMITS);
  const asked = { ...logicalRequest(attempt, "update", undefined), body };
  const ask = async (): Promise<boolean | undefined> => {
    const answer = await askPlugin(attempt, target, "exists", asked);
    try {
      return expected("existence", answer).exists;
    } catch (error) {
      return fail(attempt, error);
    }
  };
  return { kind: "restart", reason: "needs-existence", ask, fromState: true };
}

/** Throws the error, for a client without a token in its short form. */
export function fail({ services, state, bearer }: Attempt, error: unknown): never {
  if (bearer !== undefined) throw error;
  return withholding(state.request.path, services.dependencies.logger)(error);
}

/** Answers `?help=1`. */
export function helpOfPlugin({ services, state, tx }: Attempt, { mount, below }: EngineTarget): PluginOutcome {
  state.trail.request(services.auditTable.settings(tx));
  return {
    kind: "plugin",
    async run() {
      const help = await pluginHelp(services.plugins, { mountUuid: mount.uuid, path: below }, state.request);
      const body = Object.fromEntries(help.members().map(({ key, value }) => [key, new RawJson(value.bytes())]));
      return { kind: "plain", status: 200, body };
    },
  };
}

function dataOf(asked: LogicalRequest): string {
  const { operation, body, query } = asked;
  if (takesBody(operation)) return body === undefined ? "{}" : fromUtf8(body.bytes());
  const parameters = [...query].filter(([name]) => name !== "scan" || !isScan(asked));
  const values = parameters.map(([name, given]) => [name, given.length === 1 ? given[0] : given]);
  return JSON.stringify(Object.fromEntries(values));
}

/** The hash differs between mounts, and from the one under which the token is stored. */
function callerFor(mountUuid: string, { tokenHash, accessor, displayName, entityId }: Caller): PluginCaller {
  const hash = createHash("sha256").update(mountUuid).update(tokenHash).digest("hex");
  return { tokenHash: hash, accessor, displayName, entityId };
}
