/** Translates a plugin's reply for the core. This is the only check that a reply gets. It throws `InvalidAnswer`. */
import type { JsonNode } from "@strongroom/json";
import { canonicalPolicyName, type LeaseGrant, type PluginAnswer, type PluginCall } from "@strongroom/logical";
import type { Auth, ExistenceReply, RequestReply, Response } from "@strongroom/proto/plugins";
import { unreachable } from "@strongroom/runtime";
import { check, objectIn, storedObject } from "./checks.ts";
import { secondsOf } from "./durations.ts";
import { loginOf } from "./login.ts";
import { headersOf, headerValue, rawAnswerIn } from "./raw-answer.ts";
import { ERROR_TYPE, errorTextIn, refusalOf, shortened } from "./refusal.ts";

const MAX_WARNINGS = 100;
const MAX_NAME_LENGTH = 1024;

type MountKind = "secret" | "auth";

export function existenceOf({ err, checkFound, exists }: ExistenceReply): PluginAnswer {
  if (err === undefined) return checkFound ? { kind: "existence", exists } : { kind: "existence" };
  // The request itself reports an unknown path, after it has been authorized.
  if (err.errType === ERROR_TYPE.unsupportedPath) return { kind: "existence" };
  return refusalOf(err, undefined, err.errType === ERROR_TYPE.user ? 400 : 500);
}

export function answerOf(
  call: Exclude<PluginCall, { kind: "exists" }>,
  { response, err }: RequestReply,
  mountKind: MountKind,
): PluginAnswer {
  const data = response && objectIn(response.data, "its data");
  if (call.kind === "alias-lookahead") return nameAnswer(response?.auth?.alias?.name);
  if (call.kind === "resolve-role") return nameAnswer(data?.get("role")?.asString());
  if (call.kind === "periodic" && err?.errType === ERROR_TYPE.unsupportedOperation) return { kind: "empty" };
  const errorText = errorTextIn(data);
  if (err !== undefined || errorText !== undefined) return refusalOf(err, errorText, response ? 400 : 500);
  switch (call.kind) {
    case "periodic":
    case "revoke":
      return { kind: "empty" };
    case "help":
      return response && data ? { kind: "data", data: response.data } : { kind: "not-found" };
    case "renew":
      return response?.secret ? leaseAnswer(response, data) : notRenewed("lease");
    case "renew-login":
      return response?.auth ? renewedLogin(call, response, response.auth) : notRenewed("login");
    case "request":
      return requestAnswer(call.request.operation, response, data, mountKind);
    default:
      return unreachable(call);
  }
}

function requestAnswer(
  operation: string,
  response: Response | undefined,
  data: JsonNode | undefined,
  mountKind: MountKind,
): PluginAnswer {
  const isList = operation === "list" || operation === "scan";
  if (response === undefined) return { kind: isList || operation === "read" ? "not-found" : "empty" };
  if (response.auth !== undefined) {
    check(mountKind === "auth", "a secrets engine cannot grant a login");
    check(response.secret === undefined, "it has both a login and a lease");
    return loginAnswer(response, response.auth, data);
  }
  if (response.secret !== undefined) {
    check(mountKind === "secret", "an auth method cannot grant a lease");
    return leaseAnswer(response, data);
  }
  const extras = extrasOf(response);
  if (response.redirect !== "") return { kind: "redirect", location: headerValue(response.redirect), ...extras };
  if (data === undefined && extras.warnings) return { kind: "empty", ...extras };
  if (isList && isEmptyList(data)) return { kind: "not-found", ...extras };
  if (data === undefined) return { kind: "data", data: "{}", ...extras };
  return { ...(rawAnswerIn(data) ?? { kind: "data", data: response.data }), ...extras };
}

function isEmptyList(data: JsonNode | undefined): boolean {
  if (data === undefined) return true;
  const keys = data.get("keys");
  if (keys === undefined || keys.isNull()) return data.members().every(({ key }) => key === "keys");
  const names = keys.kind === "array" ? keys.elements() : undefined;
  check(names?.every(({ kind }) => kind === "string") === true, "the keys of its list are not strings");
  return names?.length === 0;
}

function leaseAnswer(response: Response, data: JsonNode | undefined): PluginAnswer {
  const { leaseOptions, internalData = "" } = response.secret ?? {};
  const times = { ttlSeconds: secondsOf(leaseOptions?.ttl), maxTtlSeconds: secondsOf(leaseOptions?.maxTtl) };
  const text = data === undefined ? "{}" : response.data;
  const lease: LeaseGrant = {
    ...times,
    renewable: leaseOptions?.renewable ?? false,
    internal: {
      ...times,
      internalData: storedObject(internalData, "the lease's internal data"),
      data: storedObject(text, "the lease's data"),
    },
  };
  return { kind: "data", data: text, lease, ...extrasOf(response) };
}

function loginAnswer(response: Response, auth: Auth, data?: JsonNode): PluginAnswer {
  if ([...auth.policies, ...auth.tokenPolicies].some((name) => canonicalPolicyName(name) === "root")) {
    return refusalOf(undefined, "auth methods cannot create root tokens", 400);
  }
  return { kind: "auth", login: loginOf(auth), ...(data && { data: response.data }), ...extrasOf(response) };
}

function renewedLogin(
  call: Extract<PluginCall, { kind: "renew-login" }>,
  response: Response,
  auth: Auth,
): PluginAnswer {
  const answer = loginAnswer(response, auth);
  if (answer.kind !== "auth" || call.login.groupAliases !== undefined || auth.groupAliases.length > 0) return answer;
  // The plugin has only returned the groups that it was sent, and those were unknown.
  const { groupAliases: _unknown, ...login } = answer.login;
  return { ...answer, login };
}

function notRenewed(what: string): PluginAnswer {
  return refusalOf(undefined, `the plugin has not renewed the ${what}`, 400);
}

/** An error is no reason to refuse the login here: the login itself will report it. */
function nameAnswer(name: string | undefined): PluginAnswer {
  if (name === undefined || name === "") return { kind: "name" };
  check(name.length <= MAX_NAME_LENGTH, `a name has more than ${MAX_NAME_LENGTH} characters`);
  return { kind: "name", name };
}

function extrasOf(response: Response) {
  const headers = headersOf(response);
  const wrapTtlSeconds = secondsOf(response.wrapInfo?.ttl);
  return {
    ...(response.warnings.length > 0 && { warnings: response.warnings.slice(0, MAX_WARNINGS).map(shortened) }),
    ...(headers && { headers }),
    ...(wrapTtlSeconds > 0 && { wrapTtlSeconds }),
  };
}
