/** Asks which protections would hold a request, without sending it. */
import { inNamespace } from "@strongroom/core/common";
import type { CoreServices, SystemBackend } from "@strongroom/core/endpoint";
import { changesState, holdingProtections } from "@strongroom/core/pipeline";
import type { TokenEntry } from "@strongroom/core/token";
import { type JsonObject, LogicalError } from "@strongroom/logical";
import type { Factor } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";
import { type AskedOperation, locatePath, sentAs } from "./policy-body.ts";

interface Question {
  readonly token: TokenEntry;
  /** It may lead into a namespace below the transaction's. */
  readonly path: string;
  readonly operation: AskedOperation;
  readonly body?: JsonObject | undefined;
}

/** Returns the approvals that protections require of a request which the token's policies allow. */
export function protectionFactors(
  services: Pick<CoreServices, "identities" | "mounts" | "namespaces" | "policies" | "shares">,
  systems: readonly SystemBackend[],
  tx: Transaction,
  { token, path, operation, body }: Question,
): readonly Factor[] {
  const { namespace, target, askedFrom } = locatePath(services, systems, tx, path);
  if (!changesState(sentAs(operation))) return [];
  return inNamespace(tx, namespace, () => {
    const identity = services.identities.ofToken(tx, token);
    const acl = services.policies.aclOf(tx, token, "read");
    const query = { ...askedFrom(namespace), operation, pastGates: true } as const;
    const needsShare = acl.check(query).rules.some(({ share }) => share !== undefined);
    const sender = { services, tx, target, bearer: identity && { entry: token, identity } };
    const request = { operation: sentAs(operation), body, query: new Map() };
    try {
      return holdingProtections(sender, { acl, query, needsShare }, request).map(({ factor }) => factor);
    } catch (error) {
      // A request with such fields changes nothing.
      if (error instanceof LogicalError) return [];
      throw error;
    }
  });
}
