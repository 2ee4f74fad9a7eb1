/**
 * A login with the token that it results in. If it needs another factor that the client has not sent, the grant is kept
 * for five minutes, and `sys/mfa/validate` completes the login.
 */

import { createHash } from "node:crypto";
import {
  type AliasCase,
  LogicalError,
  type RowReader,
  refused,
  type Times,
  type TokenGrant,
} from "@strongroom/logical";
import type { Entropy } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { namespaceOf, ownedBy } from "../common/namespace.ts";
import { ExpiringRows } from "../identity/expiring-rows.ts";
import type { Identities } from "../identity/identities.ts";
import type { Identity } from "../identity/identity.ts";
import { entityOfLogin } from "../identity/login-entity.ts";
import { type Approvals, MfaQuestion } from "../identity/mfa/approvals.ts";
import type { MfaMethod, Passcodes, Requirements } from "../identity/mfa/mfa-store.ts";
import { withIdentity } from "../identity/token-identity.ts";
import type { Mounts } from "../mounts/mounts.ts";
import type { AuthInfo, MfaRequirement } from "../request/request.ts";
import { issueLogin, type LoginContext } from "./login.ts";
import type { LoginStart } from "./login-ends.ts";
import { loginSubjects } from "./subjects.ts";
import type { TokenServices } from "./token-services.ts";

const PENDING_MS = 300_000;
/** For one pending login; the entity's secret has a limit of its own. */
const MAX_TRIES = 5;

export interface LoginServices {
  readonly identities: Identities;
  readonly mounts: Mounts;
  readonly tokens: Pick<TokenServices, "cutoffs" | "issuer" | "loginEnds">;
}

export interface LoginRequest extends Omit<LoginContext, "entityId">, Pick<Times, "presentMs"> {
  readonly entropy: Entropy;
  /** The values of the header `X-Vault-MFA`. */
  readonly mfaHeaders: readonly string[];
  readonly approvals: Approvals | undefined;
}

interface LoggedIn {
  readonly auth: AuthInfo;
  readonly warnings: readonly string[];
}

/** An error if the codes in the request are wrong; the transaction is then committed, because it counts them. */
type LoginOutcome = LoggedIn | LogicalError | MfaQuestion;

interface PendingLogin {
  readonly grant: Omit<TokenGrant, "metadata" | "aliasMetadata"> & {
    readonly metadata: Readonly<Record<string, string>>;
  };
  readonly entityId: string;
  readonly mountUuid: string;
  readonly path: string;
  readonly tries: number;
  /** The digest of its user or role, and the latest cutoff, when the first factor was checked. Missing before cluster version 11. */
  readonly basis?: { readonly digest: string; readonly seenMs: number };
  /** Missing before cluster version 13. */
  readonly start?: LoginStart;
}

const PENDING_WARNING =
  "This login needs a second factor. Send it with the mfa_request_id to sys/mfa/validate to get the token.";

/** Throws `LogicalError` for a grant that no token can have, and for a disabled entity. */
export function logIn(
  tx: Transaction,
  services: LoginServices,
  grant: TokenGrant,
  request: LoginRequest & { readonly aliasCase: AliasCase | undefined },
): LoginOutcome {
  const found = entityOfLogin(tx, services.identities, grant, request);
  const outcome = admit(tx, services, { grant, entityId: found?.entity.id ?? "" }, request);
  if (!("auth" in outcome) || found === undefined) return outcome;
  return { auth: outcome.auth, warnings: [...found.warnings, ...outcome.warnings] };
}

/** Issues the token, or keeps the grant until the client has sent its second factor. */
function admit(
  tx: Transaction,
  services: LoginServices,
  { grant, entityId }: { readonly grant: TokenGrant; readonly entityId: string },
  request: LoginRequest,
): LoginOutcome {
  const { identities } = services;
  const { mount, nowMs, entropy, mfaHeaders } = request;
  const identity = requireEnabled(identities, tx, entityId);
  const requirements = identities.mfa.requirements(tx, mount, identity);
  if (requirements.size === 0) return issue(tx, services, { grant, identity, request });
  if (mfaHeaders.length > 0) {
    const passcodes = new Map(mfaHeaders.map(codeInHeader));
    const attempt = { ...request, identity, mountAccessor: mount.accessor, passcodes };
    const name = identities.mfa.unsatisfied(tx, requirements, attempt);
    if (name instanceof MfaQuestion) return name;
    return name === undefined ? issue(tx, services, { grant, identity, request }) : denial("permission denied");
  }
  const { aliasMetadata: _reported, metadata, ...rest } = grant;
  const pending: PendingLogin = {
    grant: { ...rest, metadata: Object.fromEntries(metadata) },
    entityId,
    mountUuid: mount.uuid,
    path: request.path,
    tries: 0,
  };
  const id = ExpiringRows.newId(entropy, nowMs + PENDING_MS);
  const seenMs = services.tokens.cutoffs.latestMs(tx, ownedBy(namespaceOf(tx)));
  const basis = { digest: roleDigest(tx, services, pending), seenMs };
  const start = services.tokens.loginEnds.start(tx, mount.uuid, grant.rolePath);
  identities.expiring.put(tx, id, { ...pending, basis, start });
  const isUsable = (method: MfaMethod): boolean =>
    method.type !== "totp" || identities.mfa.secret(tx, method, entityId) !== undefined;
  return { auth: pendingAuth({ requestId: id, constraints: requirements }, isUsable), warnings: [PENDING_WARNING] };
}

/** Completes a login. Throws `LogicalError` for an unknown, expired or outdated login. */
export function completeLogin(
  tx: Transaction,
  services: LoginServices,
  {
    id,
    passcodes,
    ...request
  }: Omit<LoginRequest, "mount" | "path" | "mfaHeaders"> & {
    readonly id: string;
    readonly passcodes: Passcodes;
  },
): LoginOutcome {
  const { identities } = services;
  const { nowMs } = request;
  const pending = identities.expiring.get<PendingLogin>(tx, id, nowMs);
  const mount = pending && services.mounts.table(tx, "read").byUuid.get(pending.mountUuid)?.info;
  if (pending === undefined || mount === undefined || !services.mounts.isEnabled(tx, mount.uuid)) {
    throw refused("invalid request ID");
  }
  const { entityId, path, tries } = pending;
  const identity = requireEnabled(identities, tx, entityId);
  if (isOutdated(tx, services, pending))
    throw refused("the user or role of this login has changed, or its logins were revoked: log in again");
  const requirements = identities.mfa.requirements(tx, mount, identity);
  const attempt = { ...request, identity, mountAccessor: mount.accessor, passcodes };
  const name = identities.mfa.unsatisfied(tx, requirements, attempt);
  if (name instanceof MfaQuestion) return name;
  if (name !== undefined) {
    if (tries + 1 >= MAX_TRIES) identities.expiring.delete(tx, id);
    else identities.expiring.put(tx, id, { ...pending, tries: tries + 1 });
    return denial(`failed to satisfy enforcement ${name}. error: MFA credentials not supplied or incorrect`);
  }
  identities.expiring.delete(tx, id);
  const grant: TokenGrant = { ...pending.grant, metadata: new Map(Object.entries(pending.grant.metadata)) };
  return issue(tx, services, { grant, identity, request: { ...request, mount, path, mfaHeaders: [] } });
}

function isOutdated(tx: Transaction, services: LoginServices, pending: PendingLogin): boolean {
  const { basis, start, grant, entityId, path, mountUuid: loginMountUuid } = pending;
  if (basis === undefined) return false;
  if (start && services.tokens.loginEnds.isInterrupted(tx, loginMountUuid, start)) return true;
  if (services.identities.predatesRestore(tx, namespaceOf(tx), { entityId, issuedAt: start?.issuedAt ?? 0 }))
    return true;
  const home = ownedBy(namespaceOf(tx));
  const login = { ...home, entityId, path, loginMountUuid, origin: { credential: grant.credential?.accessor } };
  const subjects = loginSubjects(services.mounts.all(tx, "read"), login);
  return (
    basis.digest !== roleDigest(tx, services, pending) ||
    services.tokens.cutoffs.hasEnded(tx, { ...home, subjects, seenMs: basis.seenMs })
  );
}

/** Hashes the rows in which the auth method looks up the login's user or role. They also have its password and conditions. */
function roleDigest(tx: Transaction, { mounts }: LoginServices, { mountUuid, grant }: PendingLogin): string {
  const mount = mounts.table(tx, "read").byUuid.get(mountUuid);
  if (mount === undefined || grant.rolePath === undefined) return "";
  const [storage, hash] = [mounts.storage(tx, mount), createHash("sha256")];
  const hashed = (path: string): string => {
    hash.update(path).update(storage.get(path) ?? "");
    return path;
  };
  const reader: RowReader = {
    get: (path) => storage.get(hashed(path)),
    decoded: (path, decode) => storage.decoded(hashed(path), decode),
  };
  mount.backend.loginRole?.(reader, grant.rolePath);
  return hash.digest("base64url");
}

function denial(message: string): LogicalError {
  return new LogicalError("permission_denied", message, { fromState: true });
}

function requireEnabled(identities: Identities, tx: Transaction, entityId: string): Identity {
  const identity = identities.of(tx, entityId);
  if (identity !== undefined) return identity;
  throw denial("permission denied");
}

function issue(
  tx: Transaction,
  { tokens }: LoginServices,
  login: { readonly grant: TokenGrant; readonly identity: Identity; readonly request: LoginRequest },
): LoggedIn {
  const { grant, identity, request } = login;
  const entityId = identity.entity?.id ?? "";
  const { auth, warnings } = issueLogin(tx, tokens, grant, { ...request, entityId });
  return { auth: withIdentity(auth, identity), warnings };
}

/** `METHOD:CODE`. */
function codeInHeader(value: string): readonly [string, string] {
  const colon = value.indexOf(":");
  return colon < 0 ? [value, ""] : [value.slice(0, colon), value.slice(colon + 1)];
}

/** The response without a token. */
function pendingAuth(
  wanted: { readonly requestId: string; readonly constraints: Requirements },
  isUsable: (method: MfaMethod) => boolean,
): AuthInfo {
  const mfaRequirement: MfaRequirement = {
    requestId: wanted.requestId,
    constraints: Object.fromEntries(
      [...wanted.constraints].map(([name, methods]) => [
        name,
        methods.map((method) => ({
          id: method.id,
          name: method.name,
          type: method.type,
          usesPasscode: method.type === "totp" || method.settings["use_passcode"] === true,
          ...(!isUsable(method) && { lacksEnrolment: true as const }),
        })),
      ]),
    ),
  };
  return {
    clientToken: new Uint8Array(0),
    accessor: "",
    policies: [],
    tokenPolicies: [],
    identityPolicies: [],
    metadata: null,
    leaseDurationSeconds: 0,
    renewable: false,
    entityId: "",
    tokenType: "service",
    orphan: false,
    numUses: 0,
    mfaRequirement,
  };
}
