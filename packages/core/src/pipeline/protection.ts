/** The part of the policy check that holds a write for the protections which it meets, whatever allows it (ADR 139). */
import { type Change, effectOf, type LogicalRequest } from "@strongroom/logical";
import type { Factor } from "@strongroom/policy";
import { namespaceOf, ownerId } from "../common/namespace.ts";
import { declaredChanges } from "../endpoint/effect-paths.ts";
import type { Target } from "../endpoint/target.ts";
import { PermissionDeniedError } from "../request/errors.ts";
import { grantsAny, type MetProtection, protectionsMet, type Writer, writesDirectly } from "../shares/protections.ts";
import { pathOfFolder } from "../shares/shared-folder.ts";
import type { Bearer } from "../token/authenticator.ts";
import type { Authorization } from "./authorize.ts";
import type { Attempt } from "./request-state.ts";

const NONE: readonly never[] = [];

/** The transaction is in the namespace of the target. */
interface Sender extends Pick<Attempt, "tx" | "target"> {
  readonly services: Pick<Attempt["services"], "mounts" | "namespaces" | "policies" | "shares">;
  readonly bearer: Writer | undefined;
}

type Allowed = Pick<Authorization, "acl" | "query" | "needsShare">;
type Write = Pick<LogicalRequest, "operation" | "body" | "query">;

/** Returns the protections that hold a write. Throws `LogicalError` for invalid fields. */
export function holdingProtections(attempt: Sender, authorization: Allowed, request: Write): readonly MetProtection[] {
  const { services, tx, target, bearer } = attempt;
  if (target === undefined || bearer === undefined) return NONE;
  const changes = changesOf(attempt, target, request);
  if (changes.length === 0) return NONE;
  const asksPolicies = target.match && effectOf(target.match.route, request.operation).asksPolicies;
  const needsNoRule = target.kind === "system" && target.declared?.needsNoRule !== undefined;
  const holds = (met: MetProtection): boolean => {
    const requests = met.by ?? [authorization.query];
    // The handler refuses such a client, which must not learn what is protected.
    if (needsNoRule && !grantsAny(authorization.acl, requests)) return false;
    if (met.direct === undefined) return authorization.needsShare || (!!asksPolicies && authorization.acl.hasShares);
    return met.isWeakened || !writesDirectly(services, tx, bearer, met, requests);
  };
  return changes.flatMap((change) => protectionsMet(services, tx, change)).filter(holds);
}

/** Returns what the approvers must give. Throws `PermissionDeniedError` for a token that cannot ask them. */
export function factorsToAsk({ entry, identity }: Bearer, protections: readonly MetProtection[]): readonly Factor[] {
  for (const protection of protections) {
    const { namespace } = protection;
    if (identity.entity !== undefined && ownerId(entry) === namespace.id) continue;
    const place = namespace.parent === undefined ? "" : ` of the namespace ${namespace.path}`;
    throw new PermissionDeniedError(
      `permission denied: ${pathOfFolder(protection)} is protected, and only a login${place} can ask for approval. ` +
        "In an emergency, a token with sudo passes with a reason: -emergency=REASON, or the header Strongroom-Emergency",
      true,
      "protected_folder",
    );
  }
  return protections.map(({ factor }) => factor);
}

/** A write to a KV engine that declares nothing changes the secret that it names, or else all of them. */
function changesOf({ services, tx }: Sender, target: Target, request: Write): readonly Change[] {
  const { operation } = request;
  if (target.match?.route.operations[operation] === undefined) return NONE;
  if (target.kind === "engine" && target.backend.watchable === undefined) return NONE;
  const effect = effectOf(target.match.route, operation);
  if (effect.changes !== undefined)
    return declaredChanges({ services, tx }, { namespace: namespaceOf(tx), target, operation, request });
  // Each write guards the epoch of its mount, which a new approver raises.
  if (target.kind !== "engine" || effect.class === "none" || services.shares.factors(tx, target.engine).size === 0)
    return NONE;
  return [{ name: target.mount.path + (target.match.captures.get("path") ?? "") }];
}
