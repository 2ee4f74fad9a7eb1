/**
 * `auth/token/revoke`, `revoke-self`, `revoke-accessor` and `revoke-orphan`. The token is marked in the request's own
 * command; its descendants are marked before the response, level by level. Rows, leases and cubbyholes are deleted in
 * the background.
 */

import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { type Closing, isBatchId } from "@strongroom/core/token";
import { invalid, type LogicalError, type LogicalResponse, NEEDS_PREPARE } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import type { ReviewServices } from "../access/review.ts";
import { namespaceOfNamed, TOKEN_TEXT } from "../common/named-token.ts";
import { sealedLeaseWarnings } from "../leases/lease-warnings.ts";
import { prepareName, tokenOfName } from "./named-accessor.ts";

type Services = Pick<CoreServices, "leases" | "namespaces" | "tokens">;

const TOKEN = { token: { ...TOKEN_TEXT, description: "The token to revoke." } } as const;
const DONE = { kind: "empty" } as const;

export function tokenRevokeSelfPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "revoke-self",
    effect: "revocation",
    access: "policy",
    follows: "token",
    idempotent: true,
    fields: { token: { ...TOKEN_TEXT, description: "This parameter is ignored." } },
    operations: {
      update: {
        summary: "Revoke the token of this request.",
        handler: (context) => {
          const { bearer } = context;
          if (bearer.entry.type === "batch") throw batch();
          return revoke(services, context, bearer.hash, "tree");
        },
      },
    },
    synopsis: "Revoke the token of this request and all its descendants.",
    description: "The default policy grants this to every token.",
  });
}

export function tokenRevokePaths(services: Services): readonly SystemPath[] {
  return [byId(services, "revoke-orphan", "orphan"), byId(services, "revoke", "tree")];
}

export function tokenRevokeAccessorPath(services: ReviewServices): SystemPath {
  return defineSystemPath({
    pattern: "revoke-accessor",
    effect: { class: "revocation", sameAs: "revoke" },
    access: "policy",
    idempotent: true,
    fields: {
      accessor: { type: "string", description: "The accessor of the token to revoke, or its id in the audit trail." },
    },
    operations: {
      update: {
        summary: "Revoke the token of an accessor.",
        preparesOnDemand: true,
        prepare: (context, fields) => prepareName(services, context, fields.get("accessor") ?? ""),
        handler: (context, fields) => {
          const hash = tokenOfName(services, context, fields.get("accessor") ?? "", "write");
          if (hash === "unprepared") return NEEDS_PREPARE;
          if (hash === undefined) return { ...DONE, warnings: ["No token found with this accessor"] };
          return revoke(services, context, hash, "tree");
        },
      },
    },
    synopsis: "Revoke the token of an accessor and all its descendants.",
    description: "This path serves callers that do not know the token.",
  });
}

function byId(services: Services, pattern: string, closing: Closing): SystemPath {
  const orphan = closing === "orphan";
  return defineSystemPath({
    pattern,
    effect: { class: "revocation", ...(orphan && { also: "revoke" }) },
    access: orphan ? "sudo" : "policy",
    idempotent: true,
    fields: TOKEN,
    operations: {
      update: {
        summary: orphan ? "Revoke a token but keep its children." : "Revoke a token.",
        handler: (context, fields) => {
          const id = utf8(fields.get("token") ?? "");
          if (id.length === 0) throw invalid("missing token ID");
          if (isBatchId(id)) throw batch();
          return revoke(services, context, services.tokens.store.hash(id), closing);
        },
      },
    },
    synopsis: orphan ? "Revoke a token; its children become orphans." : "Revoke a token and all its descendants.",
    description: "The token belongs in the body, never in the path. Revoking a token that does not exist is no error.",
  });
}

/** A token that is already being revoked may have unmarked descendants, if the node that marked it has died. */
async function revoke(
  services: Services,
  own: SystemContext,
  hash: Uint8Array,
  closing: Closing,
): Promise<LogicalResponse> {
  const { store, revoker } = services.tokens;
  const entry = store.lookup(own.transaction, hash, "write");
  if (entry === undefined) return DONE;
  namespaceOfNamed(services, own.transaction, entry);
  const begun = revoker.begin(own.transaction, hash, entry, closing, own.nowMs);
  own.recordEnd?.({ kind: begun === "orphan" ? "parent_token" : "token", name: entry.accessor });
  own.doAfterCommit((commands) =>
    begun === "orphan" ? revoker.orphanChildren(commands, hash) : revoker.markDescendants(commands, [hash]),
  );
  const warnings = await sealedLeaseWarnings(services, own.transaction, hash);
  return warnings.length === 0 ? DONE : { ...DONE, warnings };
}

function batch(): LogicalError {
  return invalid("batch tokens cannot be revoked");
}
