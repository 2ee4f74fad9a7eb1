/** `auth/token/renew`, `renew-self` and `renew-accessor`: renew a token. */
import {
  type FieldSchemas,
  LogicalError,
  type LogicalErrorCode,
  type LogicalResponse,
  type TokenGrant,
} from "@strongroom/logical";
import { present, utf8 } from "@strongroom/runtime";
import { EMPTY_IDENTITY } from "../../identity/identity.ts";
import { syncGroups } from "../../identity/login-entity.ts";
import { withIdentity } from "../../identity/token-identity.ts";
import { findMount } from "../../mounts/mounts.ts";
import { renewToken } from "../../token/renew-token.ts";
import type { TokenEntry } from "../../token/token-entry.ts";
import { isBatchId } from "../../token/token-id.ts";
import type { TokenRole } from "../../token/token-role.ts";
import type { CoreServices } from "../services.ts";
import type { SystemContext } from "../system-context.ts";
import { defineSystemPath, type SystemPath } from "../system-path.ts";

const INCREMENT = {
  increment: {
    type: "duration",
    description: "The TTL from now on (default: the one that the token was created with).",
    default: 0,
  },
} as const satisfies FieldSchemas;

interface Renewed {
  readonly hash: Uint8Array;
  readonly entry: TokenEntry;
  readonly clientToken: Uint8Array;
}

export function tokenRenewSelfPath(services: CoreServices): SystemPath {
  return defineSystemPath({
    pattern: "renew-self",
    access: "policy",
    run: "transaction",
    reply: "envelope",
    fields: { ...INCREMENT, token: { type: "string", description: "Ignored." } },
    operations: {
      update: {
        summary: "Renew the token of this request.",
        handler: (context, fields) => {
          const { bearer, request } = context;
          const clientToken = present(request.token, "a request with a bearer has a token");
          return renew(services, context, { ...bearer, clientToken }, fields.get("increment"));
        },
      },
    },
    synopsis: "Renew the token of this request.",
    description: "The default policy grants this to every token.",
  });
}

export function tokenRenewPath(services: CoreServices): SystemPath {
  const { store } = services.tokens;
  return defineSystemPath({
    pattern: "renew",
    access: "policy",
    run: "transaction",
    reply: "envelope",
    fields: { ...INCREMENT, token: { type: "string", description: "The token to renew." } },
    operations: {
      update: {
        summary: "Renew a token.",
        handler: (context, fields) => {
          const { transaction, nowMs } = context;
          const clientToken = utf8(fields.get("token") ?? "");
          if (clientToken.length === 0) throw new LogicalError("invalid_request", "missing token ID");
          if (isBatchId(clientToken)) throw batch();
          const hash = store.hash(clientToken);
          const entry = store.live(transaction, hash, "write", nowMs);
          if (entry === undefined) throw new LogicalError("invalid_request", "token not found", { fromState: true });
          return renew(services, context, { hash, entry, clientToken }, fields.get("increment"));
        },
      },
    },
    synopsis: "Renew a token.",
    description: "The token belongs in the body, never in the path.",
  });
}

export function tokenRenewAccessorPath(services: CoreServices): SystemPath {
  const { store } = services.tokens;
  return defineSystemPath({
    pattern: "renew-accessor",
    access: "policy",
    run: "transaction",
    reply: "envelope",
    fields: { ...INCREMENT, accessor: { type: "string", description: "The accessor of the token to renew." } },
    operations: {
      update: {
        summary: "Renew the token of an accessor.",
        handler: (context, fields) => {
          const { transaction, nowMs } = context;
          const accessor = fields.get("accessor") ?? "";
          if (accessor === "") throw new LogicalError("invalid_request", "missing accessor");
          const hash = store.byAccessor(transaction, accessor, "write");
          const entry = hash === undefined ? undefined : store.live(transaction, hash, "write", nowMs);
          if (hash === undefined || entry === undefined) {
            throw new LogicalError("invalid_request", "invalid accessor", { fromState: true });
          }
          return renew(services, context, { hash, entry, clientToken: new Uint8Array(0) }, fields.get("increment"));
        },
      },
    },
    synopsis: "Renew the token of an accessor.",
    description: "The response does not contain the token.",
  });
}

async function renew(
  services: CoreServices,
  context: SystemContext,
  token: Renewed,
  incrementSeconds: number,
): Promise<LogicalResponse> {
  const { transaction, nowMs } = context;
  if (token.entry.type === "batch") throw batch();
  const login = await loginOf(services, context, token.entry, incrementSeconds);
  const { identities } = services;
  const entity = identities.of(transaction, token.entry.entityId)?.entity;
  if (login?.grant !== undefined && entity !== undefined) {
    syncGroups(transaction, identities, entity, { mount: login.mount, groupAliases: login.grant.groupAliases });
  }
  const { auth, warnings } = renewToken(transaction, services.tokens, token, {
    incrementSeconds,
    nowMs,
    mount: login?.mount ?? services.mounts.table(transaction, "write").token.info,
    grant: login?.grant,
    role: roleOf(services, context, token.entry),
    clientToken: token.clientToken,
  });
  context.answerAuth(withIdentity(auth, identities.of(transaction, token.entry.entityId) ?? EMPTY_IDENTITY));
  return warnings.length === 0 ? { kind: "empty" } : { kind: "empty", warnings };
}

/** The auth method's current grant for the token's login; undefined for a token that no login created. */
async function loginOf(
  { mounts, tokens, dependencies }: CoreServices,
  context: SystemContext,
  entry: TokenEntry,
  incrementSeconds: number,
): Promise<{ readonly mount: SystemContext["mount"]; readonly grant: TokenGrant | undefined } | undefined> {
  const { transaction, nowMs } = context;
  const lease = entry.leaseHandle === "" ? undefined : tokens.leases.lookup(transaction, entry.leaseHandle);
  const table = mounts.table(transaction, "write");
  const engine = (lease === undefined ? undefined : table.byUuid.get(lease.mountUuid)) ?? findMount(table, entry.path);
  if (engine === undefined) return undefined;
  const { backend, info } = engine;
  if (backend.renewLogin === undefined) return { mount: info, grant: undefined };
  const grant = await backend.renewLogin(
    { storage: mounts.storage(transaction, engine), nowMs, mount: info, entropy: dependencies.entropy },
    {
      displayName: entry.displayName,
      policies: entry.policies,
      metadata: new Map(Object.entries(entry.meta)),
      issueTimeMs: entry.creationTimeMs,
      incrementSeconds,
      internal: lease?.internal ?? {},
    },
  );
  return { mount: info, grant };
}

/** Throws `LogicalError` if the role that created the token no longer exists. */
function roleOf({ roles }: CoreServices, { transaction }: SystemContext, entry: TokenEntry): TokenRole | undefined {
  if (entry.role === "") return undefined;
  const role = roles.get(transaction, entry.role);
  if (role !== undefined) return role;
  throw refused(
    "invalid_request",
    `original token role ${JSON.stringify(entry.role)} could not be found, not renewing`,
  );
}

function batch(): LogicalError {
  return refused("invalid_request", "batch tokens cannot be renewed");
}

function refused(code: LogicalErrorCode, message: string): LogicalError {
  return new LogicalError(code, message, { fromState: true });
}
