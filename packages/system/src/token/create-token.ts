/** Decides which token a client may create: the rules of `auth/token/create` and its variants, before any write. */

import { calculateTtl, leastOf, type Namespace, ownerId, ROOT_NAMESPACE } from "@strongroom/core/common";
import type { Bearer, NewToken, TokenEntry, TokenRole } from "@strongroom/core/token";
import { allowsAllOthers, cleanPolicies, DEFAULT_POLICY, grantPolicies, restricts } from "@strongroom/core/token";
import { invalid, type MountInfo } from "@strongroom/logical";
import { ROOT_POLICY } from "@strongroom/policy";
import { Networks, utf8 } from "@strongroom/runtime";

/** The client's request; times in seconds, 0 for none. */
export interface TokenWish
  extends Pick<TokenEntry, "policies" | "noDefaultPolicy" | "renewable" | "displayName" | "numUses"> {
  readonly id: string;
  readonly meta: ReadonlyMap<string, string>;
  readonly noParent: boolean;
  /** Undefined if the request does not say. */
  readonly noIdentityPolicies: boolean | undefined;
  /** True if the request names an entity, which replaces that of the parent. */
  readonly namesEntity: boolean;
  readonly ttlSeconds: number;
  readonly explicitMaxTtlSeconds: number;
  readonly periodSeconds: number;
  readonly type: string;
}

export interface Maker {
  readonly bearer: Bearer;
  /** The namespace of the new token. */
  readonly namespace: Namespace;
  /** True if the client has sudo on the request's path. */
  readonly sudo: boolean;
  /** True for `create-orphan`, which has its own path for policies. */
  readonly orphan: boolean;
  readonly role: { readonly name: string; readonly role: TokenRole } | undefined;
  readonly mount: MountInfo;
  /** The full request path. */
  readonly path: string;
  readonly nowMs: number;
}

export interface DecidedToken {
  readonly token: Omit<NewToken, "origin">;
  readonly warnings: readonly string[];
}

/** Decides the properties of a new token. Throws `LogicalError` for a token that the parent may not create. */
export function decideToken(wish: TokenWish, maker: Maker): DecidedToken {
  const { bearer, sudo, role: named, mount, nowMs } = maker;
  const parent = parentOf(wish, maker);
  const role = named?.role;
  if (parent.type === "batch") throw invalid("batch tokens cannot create more tokens");
  if (bearer.useLimited) throw invalid("restricted use token cannot generate child tokens");
  if (wish.id !== "") checkId(wish.id, maker);
  const inherited = inheritanceOf(wish, maker, parent);
  if (wish.periodSeconds > 0 && !sudo) throw invalid("root or sudo privileges required to create periodic token");
  const type = typeOf(wish.type, role);
  const policies = grantPolicies(wish, { parent, role, sudo });
  const root = policies.includes(ROOT_POLICY);
  if (type === "batch") checkBatch(wish, root, role);
  const { explicitMaxTtlSeconds, periodSeconds, numUses } = type === "batch" ? NO_LIMITS : limitsOf(wish, role);
  const endless = root && wish.ttlSeconds === 0 && explicitMaxTtlSeconds === 0 && periodSeconds === 0;
  if (endless && parent.expireTimeMs !== 0) {
    throw invalid("expiring root tokens cannot create non-expiring root tokens");
  }
  const ttl = endless
    ? { ttlSeconds: 0, warnings: [] }
    : calculateTtl({
        incrementSeconds: 0,
        ttlSeconds: wish.ttlSeconds,
        maxTtlSeconds: type === "batch" ? batchMaxTtl(role) : 0,
        explicitMaxTtlSeconds,
        periodSeconds,
        mount: mount.config,
        issueTimeMs: nowMs,
        nowMs,
      });
  // A role may grant more than the parent has, networks included.
  const boundCidrs = role === undefined ? inherited.boundCidrs : role.boundCidrs;
  if (Networks.parse(boundCidrs) === undefined) throw invalid("the role's token_bound_cidrs are invalid");
  const token: DecidedToken["token"] = {
    ...inherited,
    type,
    policies,
    ...(!root && withholdsIdentity(wish, { parent, role }, inherited) && { noIdentityPolicies: true }),
    path: role === undefined || role.pathSuffix === "" ? maker.path : `${maker.path}/${role.pathSuffix}`,
    displayName: displayNameOf(wish.displayName),
    meta: Object.fromEntries(wish.meta),
    numUses,
    ttlSeconds: ttl.ttlSeconds,
    explicitMaxTtlSeconds,
    periodSeconds,
    renewable: type === "service" && !endless && wish.renewable && role?.renewable !== false,
    boundCidrs: endless ? [] : boundCidrs,
    role: named?.name ?? "",
    noDefaultPolicy: wish.noDefaultPolicy,
    mountUuid: mount.uuid,
    internal: {},
    ...(wish.id === "" ? undefined : { id: utf8(wish.id) }),
  };
  const uncounted = type === "batch" && role !== undefined && role.numUses > 0;
  return { token, warnings: uncounted ? [...ttl.warnings, UNCOUNTED] : ttl.warnings };
}

type Inheritance = Pick<NewToken, "parentHash" | "entityId" | "loginMountUuid" | "login" | "boundCidrs">;

/**
 * Decides whether the token is an orphan, and what it takes from its creator. An orphan takes nothing: with the creator's
 * entity it would have policies that its role or request has withheld. Throws `LogicalError`.
 */
function inheritanceOf(
  { noParent }: TokenWish,
  { bearer, sudo, orphan, role }: Maker,
  parent: TokenEntry,
): Inheritance {
  const isAlwaysOrphan = orphan || role?.role.orphan === true;
  if (noParent && !sudo && !isAlwaysOrphan) throw invalid("root or sudo privileges required to create orphan token");
  if (isAlwaysOrphan || noParent) return { parentHash: undefined, entityId: "", loginMountUuid: "", boundCidrs: [] };
  const { entityId, loginMountUuid, login, boundCidrs } = parent;
  return { parentHash: bearer.hash, entityId, loginMountUuid, login, boundCidrs };
}

/**
 * True if the token's entity grants it nothing. A token whose request or role chooses its policies gets no others from the entity of its
 * parent. An entity that the request names does grant, since the role allows it. Throws `LogicalError`.
 */
function withholdsIdentity(
  wish: TokenWish,
  { parent, role }: { readonly parent: TokenEntry; readonly role: TokenRole | undefined },
  { entityId }: Inheritance,
): boolean {
  if (wish.namesEntity) return wish.noIdentityPolicies === true;
  if (entityId === "") return false;
  if (parent.noIdentityPolicies) {
    if (wish.noIdentityPolicies !== false) return true;
    throw invalid("this token has no policies of its entity to pass on: create it with no_identity_policies=false too");
  }
  const isChosenByRole = role !== undefined && restricts(role) && !allowsAllOthers(role);
  return wish.noIdentityPolicies ?? (isChosenByRole || wish.policies.length > 0);
}

/** The parent as far as the new token can inherit from it: policies and entities mean nothing in another namespace. */
function parentOf(wish: TokenWish, { bearer: { entry }, namespace, sudo }: Maker): TokenEntry {
  if (ownerId(entry) === namespace.id) return entry;
  if (!sudo) throw invalid("creating a token in a namespace below your own needs the sudo capability");
  if (cleanPolicies(wish.policies, false).includes(ROOT_POLICY)) {
    throw invalid("root tokens may not be created from a parent namespace");
  }
  return { ...entry, policies: [DEFAULT_POLICY], entityId: "" };
}

/** Only 0.7.0 and earlier releases have stored a role for batch tokens with a number of uses. */
const UNCOUNTED = "The role's token_num_uses does not apply: the uses of a batch token are not counted";

type Limits = Pick<TokenWish, "explicitMaxTtlSeconds" | "periodSeconds" | "numUses">;

const NO_LIMITS: Limits = { explicitMaxTtlSeconds: 0, periodSeconds: 0, numUses: 0 };

/** The stricter of the client's limits and the role's. */
function limitsOf(wish: Limits, role: TokenRole | undefined): Limits {
  const { explicitMaxTtlSeconds, periodSeconds, numUses } = role ?? NO_LIMITS;
  return {
    explicitMaxTtlSeconds: leastOf(wish.explicitMaxTtlSeconds, explicitMaxTtlSeconds),
    periodSeconds: leastOf(wish.periodSeconds, periodSeconds),
    numUses: leastOf(wish.numUses, numUses),
  };
}

/** A batch token is never renewed, so both the role's period and its explicit maximum limit its only TTL. */
function batchMaxTtl(role: TokenRole | undefined): number {
  return role === undefined ? 0 : leastOf(role.explicitMaxTtlSeconds, role.periodSeconds);
}

function typeOf(asked: string, role: TokenRole | undefined): "service" | "batch" {
  if (role?.tokenType === "service" || role?.tokenType === "batch") return role.tokenType;
  switch (asked) {
    case "service":
    case "batch":
      return asked;
    case "":
      return role?.tokenType === "default-batch" ? "batch" : "service";
    default:
      throw invalid("invalid 'token_type' value");
  }
}

/** A role's period and explicit maximum do not prevent batch tokens, since they limit the TTL. */
function checkBatch(wish: TokenWish, root: boolean, role: TokenRole | undefined): void {
  const forbidden = [
    ["id", wish.id !== ""],
    ["explicit_max_ttl", wish.explicitMaxTtlSeconds > 0],
    ["num_uses", wish.numUses > 0],
    ["period", wish.periodSeconds > 0],
  ] as const;
  for (const [name, has] of forbidden) if (has) throw invalid(`batch tokens cannot have "${name}" set`);
  if (root) throw invalid("batch tokens cannot be root tokens");
  if (role?.tokenType === "default-service" && role.numUses > 0) {
    throw invalid(
      "the uses of a batch token are not counted, and the role limits them: omit type, or set its token_num_uses=0",
    );
  }
}

const ID = /^[!#-[\]-~]{1,512}$/;

function checkId(id: string, { sudo, namespace }: Maker): void {
  if (namespace !== ROOT_NAMESPACE) throw invalid("token IDs can only be manually specified in the root namespace");
  if (!sudo) throw invalid("root or sudo privileges required to specify token id");
  for (const prefix of ["hvs.", "s."]) {
    if (id.startsWith(prefix)) throw invalid(`custom token ID cannot have the '${prefix}' prefix`);
  }
  if (id.includes(".")) throw invalid("custom token ID cannot have a '.' in the value");
  // A token must not contain characters that JSON escapes.
  if (!ID.test(id)) throw invalid("a custom token ID consists of printable ASCII characters without blanks");
}

function displayNameOf(asked: string): string {
  if (asked === "") return "token";
  return `token-${asked.replace(/[^a-zA-Z0-9-]/g, "-")}`.replace(/-$/, "");
}
