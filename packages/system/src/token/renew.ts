/** `auth/token/renew`, `renew-self` and `renew-accessor`: renew a token. */

import { enterNamespace, namespaceOf } from "@strongroom/core/common";
import {
  type CoreServices,
  defineSystemPath,
  type SystemContext,
  type SystemOperation,
  type SystemPath,
} from "@strongroom/core/endpoint";
import { EMPTY_IDENTITY, grantingIdentity, syncGroups, withIdentity } from "@strongroom/core/identity";
import type { Lease } from "@strongroom/core/lease";
import { findMount } from "@strongroom/core/mounts";
import { requireAvailable } from "@strongroom/core/namespaces";
import { isBatchId, renewToken, type TokenEntry, type TokenRole } from "@strongroom/core/token";
import {
  type Backend,
  type FieldSchemas,
  type Fields,
  type HeldLogin,
  invalid,
  type LogicalError,
  type LogicalResponse,
  NEEDS_PREPARE,
  type NeedResponse,
  OUTSIDE_LIMIT_MS,
  type RequestContext,
  type RevocationCheck,
  refused,
  type TokenGrant,
} from "@strongroom/logical";
import { present, utf8 } from "@strongroom/runtime";
import { namespaceOfNamed, TOKEN_TEXT } from "../common/named-token.ts";

type Services = Pick<CoreServices, "dependencies" | "identities" | "mounts" | "revocations" | "roles" | "tokens">;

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
  readonly incrementSeconds: number;
}

/** The auth method that created a token, with the arguments of its hooks. */
interface Login {
  readonly backend: Backend;
  readonly context: RequestContext;
  readonly held: HeldLogin;
}

/** The result of an auth method's `prepareRenewal`, which may itself be undefined. */
interface Prepared {
  readonly value: unknown;
}

export function tokenRenewSelfPath(services: Services): SystemPath {
  const schemas = { ...INCREMENT, token: { ...TOKEN_TEXT, description: "This parameter is ignored." } } as const;
  return defineSystemPath({
    pattern: "renew-self",
    effect: "session",
    access: "policy",
    follows: "token",
    fields: schemas,
    operations: {
      update: renewal<typeof schemas>(services, "Renew the token of this request.", (context, fields) => {
        const { bearer, request } = context;
        const clientToken = present(request.token, "a request with a bearer has a token");
        return { ...bearer, clientToken, incrementSeconds: fields.get("increment") };
      }),
    },
    synopsis: "Renew the token of this request.",
    description: "The default policy grants this to every token.",
  });
}

export function tokenRenewPath(services: Services & Pick<CoreServices, "namespaces">): SystemPath {
  const { store } = services.tokens;
  const schemas = { ...INCREMENT, token: { ...TOKEN_TEXT, description: "The token to renew." } } as const;
  return defineSystemPath({
    pattern: "renew",
    effect: "session",
    access: "policy",
    fields: schemas,
    operations: {
      update: renewal<typeof schemas>(services, "Renew a token.", (context, fields) => {
        const { transaction, nowMs } = context;
        const clientToken = utf8(fields.get("token") ?? "");
        if (clientToken.length === 0) throw invalid("missing token ID");
        if (isBatchId(clientToken)) throw batch();
        const hash = store.hash(clientToken);
        const entry = store.live(transaction, hash, "write", nowMs);
        if (entry === undefined) throw refused("token not found");
        enterNamespace(transaction, namespaceOfNamed(services, transaction, entry));
        requireAvailable(namespaceOf(transaction));
        return { hash, entry, clientToken, incrementSeconds: fields.get("increment") };
      }),
    },
    synopsis: "Renew a token.",
    description: "The token belongs in the body, never in the path.",
  });
}

export function tokenRenewAccessorPath(services: Services): SystemPath {
  const { store } = services.tokens;
  const schemas = {
    ...INCREMENT,
    accessor: { type: "string", description: "The accessor of the token to renew." },
  } as const;
  return defineSystemPath({
    pattern: "renew-accessor",
    effect: { class: "session", sameAs: "renew" },
    access: "policy",
    fields: schemas,
    operations: {
      update: renewal<typeof schemas>(services, "Renew the token of an accessor.", (context, fields) => {
        const { transaction, nowMs } = context;
        const accessor = fields.get("accessor") ?? "";
        if (accessor === "") throw invalid("missing accessor");
        const hash = store.byAccessor(transaction, accessor, "write");
        const entry = hash === undefined ? undefined : store.live(transaction, hash, "write", nowMs);
        if (hash === undefined || entry === undefined) {
          throw refused("invalid accessor");
        }
        return { hash, entry, clientToken: new Uint8Array(0), incrementSeconds: fields.get("increment") };
      }),
    },
    synopsis: "Renew the token of an accessor.",
    description: "The response does not contain the token.",
  });
}

/** The operation that renews the token which `find` returns. */
function renewal<S extends FieldSchemas>(
  services: Services,
  summary: string,
  find: (context: SystemContext, fields: Fields<S>) => Renewed,
): SystemOperation<S, SystemContext> {
  return {
    summary,
    longestMs: OUTSIDE_LIMIT_MS,
    preparesOnDemand: true,
    prepare: async (context, fields): Promise<Prepared> => {
      const token = find(context, fields);
      const login = loginOf(services, context, token, leaseOf(services, context, token));
      const { deadlineMs, signal } = context.request;
      const { kdf } = services.dependencies;
      const isAnyRevoked: RevocationCheck = (names) => services.revocations.isAnyRevoked(context.transaction, names);
      return {
        value: await login?.backend.prepareRenewal?.(
          { ...login.context, kdf, isAnyRevoked, deadlineMs, signal },
          login.held,
        ),
      };
    },
    handler: (context, fields) => renew(services, context, find(context, fields)),
  };
}

async function renew(services: Services, context: SystemContext, token: Renewed): Promise<LogicalResponse> {
  const { transaction, nowMs } = context;
  if (token.entry.type === "batch") throw batch();
  if (services.identities.predatesRestore(transaction, namespaceOf(transaction), token.entry))
    throw refused("token not found");
  const lease = leaseOf(services, context, token);
  const login = loginOf(services, context, token, lease);
  const grant = login && (await currentGrant(login, context.prepared as Prepared | undefined));
  if (grant !== undefined && "kind" in grant) return grant;
  const { identities } = services;
  const entity = identities.of(transaction, token.entry.entityId)?.entity;
  if (login !== undefined && grant !== undefined && entity !== undefined) {
    const { mount, storage } = login.context;
    const aliasCase = login.backend.aliasCase?.(storage);
    syncGroups(transaction, identities, entity, { mount, aliasCase, groupAliases: grant.groupAliases });
  }
  const { auth, warnings } = renewToken(transaction, services.tokens, token, {
    incrementSeconds: token.incrementSeconds,
    nowMs,
    mount: login?.context.mount ?? services.mounts.table(transaction, "read").token.info,
    grant,
    lease,
    role: roleOf(services, context, token.entry),
    clientToken: token.clientToken,
  });
  const identity = identities.of(transaction, token.entry.entityId) ?? EMPTY_IDENTITY;
  context.answerAuth(withIdentity(auth, grantingIdentity(token.entry, identity)));
  return warnings.length === 0 ? { kind: "empty" } : { kind: "empty", warnings };
}

function leaseOf({ tokens }: Services, { transaction }: SystemContext, { entry }: Renewed): Lease | undefined {
  return entry.leaseHandle === "" ? undefined : tokens.leases.lookup(transaction, entry.leaseHandle);
}

/** Undefined for a token that no login created. */
function loginOf(
  { mounts, dependencies }: Services,
  context: SystemContext,
  { entry, incrementSeconds }: Renewed,
  lease: Lease | undefined,
): Login | undefined {
  const { transaction, nowMs, presentMs } = context;
  const table = mounts.table(transaction, "read");
  const engine = (lease === undefined ? undefined : table.byUuid.get(lease.mountUuid)) ?? findMount(table, entry.path);
  if (engine === undefined) return undefined;
  const { backend, info } = engine;
  return {
    backend,
    context: {
      storage: mounts.storage(transaction, engine),
      nowMs,
      presentMs,
      mount: info,
      entropy: dependencies.entropy,
    },
    held: {
      displayName: entry.displayName,
      policies: entry.policies,
      metadata: new Map(Object.entries(entry.meta)),
      issueTimeMs: entry.creationTimeMs,
      incrementSeconds,
      credential: entry.origin?.credential,
      clientCertificates: context.request.clientCertificates,
      internal: lease?.internal ?? {},
    },
  };
}

/** What the auth method would grant today; undefined if it has no hook for renewals. */
async function currentGrant(
  { backend, context, held }: Login,
  prepared: Prepared | undefined,
): Promise<TokenGrant | NeedResponse | undefined> {
  if (backend.prepareRenewal !== undefined && prepared === undefined) return NEEDS_PREPARE;
  return backend.renewLogin?.({ ...context, prepared: prepared?.value }, held);
}

/** Throws `LogicalError` if the role that created the token no longer exists. */
function roleOf({ roles }: Services, { transaction }: SystemContext, entry: TokenEntry): TokenRole | undefined {
  if (entry.role === "") return undefined;
  const role = roles.get(transaction, entry.role);
  if (role !== undefined) return role;
  throw refused(`original token role ${JSON.stringify(entry.role)} could not be found, not renewing`);
}

function batch(): LogicalError {
  return refused("batch tokens cannot be renewed");
}
