/** Sorts the writes that a restore has undone, and that cannot be repeated, by what is at stake. */
import { isWrite, type Place, placeOf, type RequestRecord, type Task } from "./recorded-request.ts";

/** The kinds of tasks, the most urgent first. */
export const TASK_KINDS: readonly string[] = [
  "revocation",
  "withdrawn",
  "access",
  "password",
  "key",
  "no records",
  "credential",
  "deletion",
  "write",
];

export interface LostWrite extends Task {
  /** A read of the path shows whether the deletion is still to be repeated. */
  readonly isCheckable: boolean;
}

/** Requests with the method of a write that change nothing, or nothing that outlasts a login. */
const HARMLESS_OF_SYSTEM: readonly RegExp[] = [
  /^sys\/(?:tools|wrapping|capabilities|audit-hash|audit-search|batch-|decode-token|import-record$|mfa\/validate)/,
  /^sys\/(?:leases\/(?:lookup|renew|revoke|tidy)|renew|revoke|policies\/(?:explain|diff|validate|who-can))/,
  /^sys\/(?:seal$|unseal|step-down|loggers|config\/reload|plugins\/reload|bridge\/(?:policy|sync))/,
  /^sys\/(?:events|websocket-ticket|consumer-reports|rollouts\/(?:join|take|finish))/,
  /^sys\/storage\/raft\/(?:hold|(?:snapshot-auto\/)?snapshot-load)/,
  /^identity\/(?:lookup|oidc\/introspect|oidc\/provider\/[^/]+\/(?:authorize|token|userinfo)$)/,
  /^auth\/token\/(?:lookup|renew|revoke|tidy)|^cubbyhole\//,
];
const HARMLESS: Readonly<Record<string, RegExp>> = {
  transit: /^(?:encrypt|decrypt|rewrap|sign|verify|hmac|datakey|random|hash)(?:\/|$)/,
  pki: /^(?:ocsp|revoke)|(?:^|\/)acme\//,
  approle: /\/secret-id(?:-accessor)?\/lookup$/,
  ssh: /^(?:verify|lookup)$/,
  totp: /^code\//,
};
const LOGIN = /^(?:login(?:\/|$)|oidc\/(?:auth_url|callback)$)/;
/** The paths that say who may do what. */
const ACCESS = /^(?:auth\/|identity\/|sys\/(?:polic|auth\/|namespaces\/|quotas\/|audit\/|standing|rekey|rotate))/;
const CREATES_CREDENTIAL = /^auth\/token\/create|\/(?:custom-)?secret-id$/;

/** Returns the task for a request that has changed something, or has given out a credential of another system. */
export function lostWriteOf(record: RequestRecord): LostWrite | undefined {
  const place = placeOf(record);
  const { namespace, path, type, inMount } = place;
  const isLeased = record.response?.secret?.lease_id !== undefined && type !== "kv";
  const isHarmless =
    HARMLESS_OF_SYSTEM.some((each) => each.test(path)) ||
    HARMLESS[type]?.test(inMount) ||
    (path.startsWith("auth/") && LOGIN.test(inMount));
  if (isHarmless || !(isLeased || isWrite(record))) return undefined;
  const deletes = record.request?.operation === "delete";
  const [kind, remedy] = isLeased
    ? ["credential", "Its credentials have no lease here: remove them in their system"]
    : judged(place, deletes);
  const client = record.auth?.display_name;
  const doubt = record.type === "response" && record.error === undefined ? "" : " (its outcome is unknown)";
  const isCheckable = deletes && (type !== "kv" || inMount.startsWith("metadata/"));
  return {
    kind,
    path: namespace + path,
    time: record.time,
    remedy: `${remedy}${client ? `. Last by ${client}` : ""}${doubt}`,
    isCheckable,
  };
}

function judged({ path, type, inMount }: Place, deletes: boolean): readonly [kind: string, remedy: string] {
  if (path.startsWith("sys/namespaces/api-lock/lock")) return ["withdrawn", "The namespace was locked: lock it again"];
  if (path === "sys/bridge/close")
    return ["withdrawn", "The old server decides on logins again: close the bridge again"];
  if (CREATES_CREDENTIAL.test(path) && type !== "kv")
    return ["write", "Its credentials are unknown here: issue new ones"];
  if (ACCESS.test(path)) {
    return deletes
      ? ["withdrawn", "It is back: delete it again"]
      : ["access", "The change may have withdrawn access: make it again"];
  }
  if (type !== "kv" && /^(?:config\/)?rotate-root(?:\/|$)/.test(inMount)) {
    return ["password", "The stored credential is dead: set a new one in that system and in the engine's settings"];
  }
  if (type !== "kv" && inMount.startsWith("rotate-role/")) {
    return ["password", "The static role hands out a dead password: write to this path to rotate it"];
  }
  if (type === "kv" && inMount.startsWith("rotate/"))
    return ["password", "The secret has a replaced value: rotate it again"];
  if (type === "pki" && /(?:^|\/)(?:issue|sign|sign-verbatim)(?:\/|$)/.test(inMount)) {
    return ["credential", "Its certificates are not stored here: revoke takes them as files"];
  }
  if (deletes || (type === "kv" && /^(?:delete|destroy)\//.test(inMount)))
    return ["deletion", "It is back: delete it again"];
  return ["write", "The write is lost: make it again"];
}
