/** Turns an auth method's grant into a token, within the limits of the mount. */
import { LogicalError, type MountInfo, type TokenGrant, type TokenType } from "@strongroom/logical";
import { ROOT_POLICY } from "@strongroom/policy";
import { Networks } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { namespaceOf } from "../common/namespace.ts";
import { calculateTtl } from "../common/ttl.ts";
import type { AuthInfo } from "../request/request.ts";
import { cleanPolicies } from "./policy-names.ts";
import { ownerOfCredential } from "./token-origin.ts";
import type { TokenServices } from "./token-services.ts";

export interface LoginContext {
  readonly mount: MountInfo;
  /** The full request path. */
  readonly path: string;
  readonly nowMs: number;
  /** The socket's remote address. */
  readonly remoteAddress: string;
  /** Empty if the login has no entity. */
  readonly entityId: string;
}

/** The credential was right. Without the subcode, its client would give it up, and miss the repair of the role or mount. */
const NOT_COUNTED = { subcode: "not_counted" };

/** Creates the token of a login. Throws `LogicalError` for a grant that no token can have. */
export function issueLogin(
  tx: Transaction,
  { issuer, loginEnds }: Pick<TokenServices, "issuer" | "loginEnds">,
  grant: TokenGrant,
  { mount, path, nowMs, remoteAddress, entityId }: LoginContext,
): { readonly auth: AuthInfo; readonly warnings: readonly string[] } {
  const policies = cleanPolicies(grant.policies, !grant.noDefaultPolicy, NOT_COUNTED);
  if (policies.includes(ROOT_POLICY)) {
    throw new LogicalError("invalid_request", "auth methods cannot create root tokens", NOT_COUNTED);
  }
  const networks = Networks.parse(grant.boundCidrs);
  if (networks === undefined || !networks.admit(remoteAddress)) {
    throw new LogicalError("permission_denied", "permission denied", { fromState: true });
  }
  const type = typeOf(mount.config.tokenType ?? "default-service", grant.tokenType);
  if (type === "batch" && (grant.numUses !== 0 || grant.periodSeconds !== 0)) {
    throw new LogicalError("invalid_request", "batch tokens have neither a period nor a number of uses", NOT_COUNTED);
  }
  const { ttlSeconds, warnings } = calculateTtl({
    incrementSeconds: 0,
    ttlSeconds: grant.ttlSeconds,
    maxTtlSeconds: grant.maxTtlSeconds,
    explicitMaxTtlSeconds: grant.explicitMaxTtlSeconds,
    periodSeconds: grant.periodSeconds,
    mount: mount.config,
    issueTimeMs: nowMs,
    nowMs,
  });
  const auth = issuer.issue(
    tx,
    {
      type,
      policies,
      path,
      displayName: displayNameOf(mount.path, grant.displayName),
      meta: Object.fromEntries(grant.metadata),
      numUses: grant.numUses,
      parentHash: undefined,
      ttlSeconds,
      explicitMaxTtlSeconds: grant.explicitMaxTtlSeconds,
      periodSeconds: grant.periodSeconds,
      renewable: grant.renewable && type === "service",
      boundCidrs: grant.boundCidrs,
      role: "",
      entityId,
      loginMountUuid: mount.uuid,
      login: loginEnds.admit(tx, mount.uuid, grant.rolePath),
      noDefaultPolicy: grant.noDefaultPolicy,
      mountUuid: mount.uuid,
      internal: grant.internal,
      loginRole: grant.role,
      origin: {
        role: grant.rolePath === undefined ? "" : namespaceOf(tx).path + mount.path + grant.rolePath,
        credential: grant.credential?.accessor,
        credentialOwner: ownerOfCredential(grant.credential?.origin),
      },
    },
    nowMs,
  );
  return { auth, warnings };
}

/** A mount can force one type; otherwise the role decides, and the mount if the role does not. */
function typeOf(mounted: Exclude<TokenType, "default">, granted: TokenType): "service" | "batch" {
  const forced = mounted === "service" || mounted === "batch";
  const type = forced || granted === "default" ? mounted : granted;
  return type === "batch" || type === "default-batch" ? "batch" : "service";
}

/** `userpass-alice`: the mount's path below `auth/`, then the name. */
function displayNameOf(mountPath: string, name: string): string {
  const source = mountPath.replace(/^auth\//, "").replaceAll("/", "-");
  return `${source}${name}`.replace(/-$/, "");
}
