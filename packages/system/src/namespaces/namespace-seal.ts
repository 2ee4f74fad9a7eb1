/** `sys/namespaces/:name/seal`, `unseal`, `seal-status` and `delete-sealed`: the seal of a child namespace. */

import { enterNamespace, isSealable, type SealableNamespace } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { NamespaceSealStatus } from "@strongroom/core/namespaces";
import { type DataResponse, refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { droppedLeaseWarnings } from "../leases/lease-warnings.ts";
import { shareOf } from "../seal/share-field.ts";
import { NO_SUCH_NAMESPACE } from "./namespace-body.ts";
import { childNamed, NAME_FIELD, nameOf } from "./namespace-name.ts";

type Services = Pick<
  CoreServices,
  "leases" | "mounts" | "namespaceSeals" | "namespaces" | "trashedNamespaces" | "volatileSecrets"
>;

export function namespaceSealPaths(services: Services): readonly SystemPath[] {
  return [statusPath, sealPath, unsealPath, deleteSealedPath].map((make) => make(services));
}

function statusPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "namespaces/*path/seal-status",
    access: "policy",
    fields: NAME_FIELD,
    operations: {
      read: {
        summary: "Show the status of a namespace's seal.",
        handler: async ({ transaction }, fields) => {
          const namespace = sealableChild(services, transaction, fields.get("path"));
          return statusResponse(await services.namespaceSeals.status(transaction, namespace));
        },
      },
    },
    synopsis: "The status of a namespace's seal.",
    description: "The progress counts the key shares that were submitted to any node.",
  });
}

function sealPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "namespaces/*path/seal",
    effect: "lock",
    access: "policy",
    fields: NAME_FIELD,
    operations: {
      update: {
        summary: "Seal a namespace.",
        handler: ({ transaction }, fields) => {
          services.namespaceSeals.seal(transaction, sealableChild(services, transaction, fields.get("path")));
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Seal a namespace and its descendants on all nodes.",
    description: "The nodes wipe its key and the key shares that were submitted so far.",
  });
}

function unsealPath(services: Services): SystemPath {
  const { namespaceSeals: seals, volatileSecrets } = services;
  return defineSystemPath({
    pattern: "namespaces/*path/unseal",
    effect: "session",
    access: "policy",
    // The share is wiped in the body when it is read, so the handler cannot run again.
    run: "effect",
    fields: {
      ...NAME_FIELD,
      key: { type: "json", secret: true, description: "One share, in hexadecimal or base64." },
      reset: { type: "bool", description: "Discard the shares that were submitted so far.", default: false },
    },
    operations: {
      update: {
        summary: "Submit a key share of a namespace.",
        handler: async ({ namespace: parent, request }, fields) => {
          const share = fields.get("reset") ? undefined : shareOf(fields.get("key"), ", or 'reset' set to true");
          try {
            const status = await volatileSecrets.commit(request, (tx, hold) => {
              const namespace = sealableChild(services, enterNamespace(tx, parent), fields.get("path"));
              return share === undefined ? seals.reset(tx, namespace) : seals.unseal(tx, namespace, { share, hold });
            });
            return statusResponse(status);
          } finally {
            share?.fill(0);
          }
        },
      },
    },
    synopsis: "Unseal a namespace on all nodes.",
    description:
      "Shares may be submitted to different nodes, within ten minutes of the first. A wrong share is rejected at once " +
      "and changes nothing; a repeated share counts once.",
  });
}

function deleteSealedPath(services: Services): SystemPath {
  const { namespaces, namespaceSeals: seals, mounts } = services;
  return defineSystemPath({
    pattern: "namespaces/*path/delete-sealed",
    withoutTrash: "Nothing can open the namespace without its key shares.",
    effect: { class: "access", sameAs: "namespaces/*path" },
    access: "sudo",
    fields: { ...NAME_FIELD, force: { type: "bool", description: "Also delete its descendants.", default: false } },
    operations: {
      delete: {
        summary: "Delete a sealed namespace.",
        handler: async ({ transaction }, fields) => {
          const namespace = childNamed(services, transaction, nameOf(fields.get("path")));
          if (namespace === undefined) return { kind: "empty", warnings: [NO_SUCH_NAMESPACE] };
          if (!(await seals.isSealed(transaction, namespace))) throw refused("namespace is not sealed");
          if (!fields.get("force") && namespaces.tree(transaction, "write").children(namespace).length > 0) {
            throw refused(
              "sealed namespace has leftover child namespaces; pass force=true to delete them too, or unseal it first",
            );
          }
          const warnings = await droppedLeaseWarnings(services, transaction, namespace);
          // An ordinary deletion may have begun.
          services.trashedNamespaces.remove(transaction, namespace.id);
          if (!namespace.discarded) mounts.disableAll(transaction, seals.discard(transaction, namespace));
          return { kind: "data", data: { status: "in-progress" }, warnings };
        },
      },
    },
    synopsis: "Delete a sealed namespace whose key shares are lost.",
    description: "Its leases are deleted without being revoked, so credentials in other systems stay valid.",
  });
}

/** Throws `LogicalError`. A namespace that is being deleted can be unsealed, because revoking its leases needs the key. */
function sealableChild(services: Services, tx: Transaction, name: string): SealableNamespace {
  const namespace = childNamed(services, tx, nameOf(name));
  if (namespace === undefined || namespace.discarded) throw refused(NO_SUCH_NAMESPACE);
  if (!isSealable(namespace)) throw refused("namespace is not sealable");
  return namespace;
}

function statusResponse({ config, nonce, progress, sealed }: NamespaceSealStatus): DataResponse {
  const { shares: n, threshold: t } = config;
  return { kind: "data", data: { initialized: true, n, nonce, progress, sealed, t, type: "shamir" } };
}
