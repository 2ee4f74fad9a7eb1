/** What the user can do about a failed request. */
import type { AclOperation } from "@strongroom/policy";
import { shellQuoted } from "@strongroom/runtime";

/** Names the settings of a connection as a command takes them. */
export interface Advice {
  /** Completes "Set the address with". */
  readonly address: string;
  /** Completes "Give its CA with". */
  readonly ca: string;
  /** Follows a refusal with status 403. */
  readonly token: string;
  /** Follows the refusal by a gate, for a command that cannot ask for an approval. */
  readonly gate?: string;
}

/** The advice for the server at `-address`. */
export const DEFAULT_ADVICE: Advice = {
  address: "-address or VAULT_ADDR",
  ca: "-ca-cert or -ca-fingerprint (VAULT_CACERT, STRONGROOM_CA_FINGERPRINT)",
  token: "Is the right token in VAULT_TOKEN or ~/.vault-token? Try: strongroom token lookup",
};

interface Refused {
  readonly operation: AclOperation;
  readonly path: string;
  readonly namespace: string | undefined;
  readonly isAnonymous?: boolean;
  readonly status: number;
  readonly code: string;
  readonly subcode?: string | undefined;
  readonly errors?: readonly string[];
}

const LOG_IN =
  "Log in with a token: strongroom login\nOr with a password: strongroom login -method=userpass username=NAME";
export const TOKEN_ENDED: string = `The token in VAULT_TOKEN or ~/.vault-token is unknown or has expired. ${LOG_IN}\nA token of a namespace needs -namespace or VAULT_NAMESPACE.`;
const EXPLAIN = "sys/policies/explain";
const DENIED_WRITE = /^permission denied \(write \d+: (.+)\)$/;
const BATCH_OPERATIONS: Readonly<Record<string, AclOperation>> = {
  "batch-delete": "delete",
  "batch-recover": "recover",
};
const LOGIN = /(?:^|\/)auth\/.{1,500}\/(?:login|oidc\/(?:auth_url|callback|poll))(?:\/|$)/;

/** Returns the next step after an error response, if there is a usual one. */
export function hintFor(refused: Refused, advice: Advice): string | undefined {
  const { status, code, subcode } = refused;
  if (subcode === "approval_required")
    return advice.gate ?? "Ask for it with -approval-reason=TEXT. Add -approval-wait to wait for it.";
  // Its message has the next step.
  if (subcode === "no_approver" || subcode === "protected_folder") return undefined;
  if (subcode === "root_namespace_only") return "Leave out -namespace, and unset VAULT_NAMESPACE.";
  if (status === 501) return "Initialize the cluster with: strongroom operator init";
  if (status === 403) return denialHint(refused, advice);
  if (code === "namespace_sealed") return "Unseal it from its parent namespace with: strongroom namespace unseal NAME";
  // A node that is not initialized answers like a sealed one.
  return code === "sealed"
    ? "Unseal it with: strongroom operator unseal. A new cluster first needs: strongroom operator init"
    : undefined;
}

function denialHint(refused: Refused, advice: Advice): string | undefined {
  const { operation, path, namespace, subcode, isAnonymous, errors = [] } = refused;
  if (LOGIN.test(path)) return "Check the login's credential and role. Its account may also be disabled or locked out.";
  // No policy decides about the second step of a login.
  if (path.endsWith("sys/mfa/validate"))
    return "Log in again. After several wrong codes, wait before the next attempt.";
  // The other advice is about the token of another server, which `policy explain` would not use.
  if (advice.token !== DEFAULT_ADVICE.token) return advice.token;
  if (subcode === "invalid_token" && isAnonymous) return `You are not logged in. ${LOG_IN}`;
  if (subcode === "invalid_token") return TOKEN_ENDED;
  if (subcode !== "denied") return advice.token;
  // The policies decide about the path of the held request, which only the server knows.
  if (path.endsWith("sys/approvals/run"))
    return "A request runs with the present rights of its requester. See the request with: strongroom approvals show ID";
  if (path === EXPLAIN)
    return `The token's policies need update on ${EXPLAIN}, which the built-in policy "default" grants.`;
  // A refusal with its own reason is not about the rule of this path, which `policy explain` would show to allow the request.
  if (errors.some((each) => each.startsWith("permission denied: "))) return undefined;
  // A request with many writes needs no rule itself, and names the write that lacks one.
  const write = DENIED_WRITE.exec(errors.at(-1) ?? "")?.[1];
  const asked = (write && BATCH_OPERATIONS[path.slice(path.lastIndexOf("/") + 1)]) || operation;
  const command = `strongroom policy explain ${namespace ? `-namespace=${shellQuoted(namespace)} ` : ""}${shellQuoted(write ?? path)}`;
  return `See why with: ${command} ${asked}${asked === "update" ? "\nIf the path is new, ask about create." : ""}`;
}
