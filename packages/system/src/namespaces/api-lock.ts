/** `sys/namespaces/api-lock`: refuses all requests to a namespace and its descendants, such as after a break-in. */
import {
  lockedBy,
  type Namespace,
  namespaceOf,
  ownerId,
  ROOT_NAMESPACE,
  randomBase62,
  textJson,
} from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { NamespaceStore } from "@strongroom/core/namespaces";
import { type FieldSchemas, refused, type Touch } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import { sha256Hex } from "@strongroom/runtime/node";
import type { Transaction } from "@strongroom/storage";
import { NO_SUCH_NAMESPACE } from "./namespace-body.ts";

const KEY_LENGTH = 24;

const PATH_FIELD = {
  path: {
    type: "string",
    meaning: "folder",
    description: "A descendant (default: the namespace of the request).",
    default: "",
  },
} as const satisfies FieldSchemas;

export function namespaceLockPaths(services: Pick<CoreServices, "namespaces">): readonly SystemPath[] {
  return ["", "/*path"].flatMap((capture) => [lockPath(services, capture), unlockPath(services, capture)]);
}

function lockPath({ namespaces }: Pick<CoreServices, "namespaces">, capture: string): SystemPath {
  return defineSystemPath({
    pattern: `namespaces/api-lock/lock${capture}`,
    effect: {
      class: "lock",
      touches: ({ transaction }, fields) => fromEachAncestor(transaction, "lock", fields.get("path")),
    },
    access: "policy",
    fields: PATH_FIELD,
    operations: {
      update: {
        summary: "Lock a namespace.",
        handler: ({ transaction, entropy }, fields) => {
          const namespace = named(namespaces, transaction, { capture, path: fields.get("path") });
          const locked = lockedBy(namespace);
          if (locked !== undefined) {
            const subject = locked === namespace ? "" : `ancestor namespace "${locked.path}" `;
            throw refused(`cannot lock namespace "${namespace.path}": ${subject}is already locked`);
          }
          const key = randomBase62(entropy, KEY_LENGTH);
          namespaces.put(transaction, { ...namespace, lockHash: sha256Hex(key) });
          return { kind: "data", data: { unlock_key: textJson(key) } };
        },
      },
    },
    synopsis: "Refuse all requests to a namespace and its descendants.",
    description: "Returns the key that unlocks it. Leases and tokens still expire meanwhile.",
  });
}

function unlockPath({ namespaces }: Pick<CoreServices, "namespaces">, capture: string): SystemPath {
  return defineSystemPath({
    pattern: `namespaces/api-lock/unlock${capture}`,
    effect: {
      class: "access",
      touches: ({ transaction }, fields) => fromEachAncestor(transaction, "unlock", fields.get("path")),
    },
    access: "policy",
    fields: {
      ...PATH_FIELD,
      unlock_key: { type: "string", secret: true, description: "The key from the lock.", default: "" },
    },
    operations: {
      update: {
        summary: "Unlock a namespace.",
        handler: ({ transaction, token, sudo }, fields) => {
          const namespace = named(namespaces, transaction, { capture, path: fields.get("path") });
          if (namespace.lockHash === "") throw refused(`namespace "${namespace.path}" is not locked`);
          const key = fields.get("unlock_key");
          // A tenant's administrator can grant itself sudo, and may be the reason for the lock.
          if (key === "" && (!sudo || ownerId(token) === namespace.id)) {
            throw refused("provided empty key; only a token of a parent namespace with sudo can unlock without one");
          }
          // The key is random, so the time that a comparison of hashes takes reveals nothing about it.
          if (key !== "" && sha256Hex(utf8(key)) !== namespace.lockHash) throw refused("incorrect unlock key");
          namespaces.put(transaction, { ...namespace, lockHash: "" });
          return { kind: "empty", ...(key === "" && { warnings: ["Namespace unlocked using sudo capabilities"] }) };
        },
      },
    },
    synopsis: "Serve a locked namespace again.",
    description: "Needs the unlock key, or a token of a parent namespace with the sudo capability.",
  });
}

/** Throws `LogicalError`. */
function named(
  namespaces: NamespaceStore,
  tx: Transaction,
  { capture, path }: { readonly capture: string; readonly path: string },
): Namespace {
  // Policies see only the URL.
  if (capture === "" && path !== "") throw refused("the namespace belongs in the URL, not in the body");
  const below = path === "" ? "" : path.replace(/\/?$/, "/");
  const namespace = namespaces.tree(tx, "write").at(namespaceOf(tx).path + below);
  if (namespace === undefined || namespace.closing) throw refused(NO_SUCH_NAMESPACE);
  if (namespace === ROOT_NAMESPACE) throw refused("root namespace cannot be locked/unlocked");
  return namespace;
}

/** Returns the same request as the namespace itself and each of its ancestors would get it. */
function fromEachAncestor(tx: Transaction, verb: string, path: string): readonly Touch[] {
  const segments = (namespaceOf(tx).path + path).split("/").filter((segment) => segment !== "");
  return [...segments.keys(), segments.length].map((depth) => ({
    operation: "update",
    path: `/${[...segments.slice(0, depth), "sys/namespaces/api-lock", verb, ...segments.slice(depth)].join("/")}`,
  }));
}
