/** `sys/rotate/root/…` and `sys/rekey/…` inside a namespace with a seal of its own: replace its key shares. */

import { isSealable, ownedBy, type SealableNamespace } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { type Hold, NamespaceNotFoundError, type RekeyShare } from "@strongroom/core/namespaces";
import { type JsonMembers, PermissionDeniedError } from "@strongroom/core/request";
import { type DataResponse, type Fields, invalid } from "@strongroom/logical";
import { checkSealConfig } from "@strongroom/seal";
import { OutcomeUnknownError, type Transaction } from "@strongroom/storage";
import { nonceOf } from "../seal/nonce.ts";
import { pgpKeysOf } from "../seal/pgp-keys.ts";
import { approvalBody, NEW_SEAL_FIELDS, rekeyStatusBody, verificationBody, verifiedBody } from "../seal/rekey-body.ts";
import { REKEY_FAMILIES, type RekeyFamily } from "../seal/rekey-family.ts";
import { shareOf } from "../seal/share-field.ts";

type Services = Pick<CoreServices, "namespaceRekeys" | "namespaces" | "volatileSecrets">;

const SHARE_FIELDS = {
  key: { type: "json", secret: true, description: "One share, in hexadecimal or base64." },
  nonce: { type: "string", description: "The nonce of the rekey, or of its verification." },
} as const;

type Context = Pick<SystemContext, "namespace" | "request" | "sudo">;

export function namespaceRekeyPaths(services: Services): readonly SystemPath[] {
  const families = REKEY_FAMILIES.filter(({ target }) => target === "unseal");
  return families.flatMap((family) => [initPath, updatePath, verifyPath].map((make) => make(services, family)));
}

function initPath(services: Services, { prefix, reply }: RekeyFamily): SystemPath {
  const { namespaceRekeys: rekeys } = services;
  const status = async (tx: Transaction, namespace: SealableNamespace) =>
    rekeyStatusBody(await rekeys.status(tx, namespace));
  return defineSystemPath({
    pattern: `${prefix}/init`,
    withoutTrash: "It cancels a step of a ceremony, which can be started again.",
    effect: { class: "access", sameAs: "rekey/init" },
    access: "policy",
    run: "effect",
    reply,
    fields: NEW_SEAL_FIELDS,
    operations: {
      read: { summary: "Show the current rekey.", handler: (context) => transact(services, context, status) },
      update: {
        summary: "Start a rekey.",
        handler: async (context, fields) => {
          requireSudo(context);
          if (fields.get("backup") || fields.get("custodians")?.length) {
            throw invalid("the seal of a namespace has neither backup nor custodians");
          }
          const config = { shares: fields.get("secret_shares") ?? 0, threshold: fields.get("secret_threshold") ?? 0 };
          checkSealConfig(config);
          const pgpKeys = await pgpKeysOf(fields.get("pgp_keys"), config.shares);
          return transact(services, context, (tx, namespace) => {
            rekeys.begin(tx, namespace, { ...config, pgpKeys, verify: fields.get("require_verification") });
            return status(tx, namespace);
          });
        },
      },
      delete: {
        summary: "Cancel the current rekey; the current shares stay valid.",
        handler: async (context) => {
          requireSudo(context);
          await services.volatileSecrets.commit(context.request, (tx) =>
            rekeys.cancel(tx, current(services, tx, context)),
          );
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Start, show or cancel the replacement of the namespace's key shares.",
    description: "Starting and cancelling it need the sudo capability.",
  });
}

function updatePath(services: Services, { prefix, reply }: RekeyFamily): SystemPath {
  return defineSystemPath({
    pattern: `${prefix}/update`,
    effect: { class: "access", sameAs: "rekey/update" },
    access: "policy",
    run: "effect",
    reply,
    fields: SHARE_FIELDS,
    operations: {
      update: {
        summary: "Approve the rekey with a current share.",
        handler: async (context, fields) => {
          let approved: JsonMembers | undefined;
          try {
            return await submit(services, context, fields, async (tx, namespace, share) => {
              const progress = await services.namespaceRekeys.approve(tx, namespace, share);
              const body = approvalBody(progress);
              approved = progress.outcome === "collecting" ? undefined : body;
              return body;
            });
          } catch (error) {
            if (!(error instanceof OutcomeUnknownError) || approved === undefined) throw error;
            // The new shares may be the only valid ones.
            return { kind: "data", data: { ...approved, complete: false } };
          }
        },
      },
    },
    synopsis: "Approve the replacement of the namespace's key shares.",
    description:
      'The last required share returns the new ones. With "complete": false the outcome is unknown: keep both sets. ' +
      "For ten minutes, the same share and nonce get the last response again.",
  });
}

function verifyPath(services: Services, { prefix, reply }: RekeyFamily): SystemPath {
  const { namespaceRekeys: rekeys } = services;
  const status = async (tx: Transaction, namespace: SealableNamespace) =>
    verificationBody(await rekeys.status(tx, namespace));
  return defineSystemPath({
    pattern: `${prefix}/verify`,
    withoutTrash: "It cancels a step of a ceremony, which can be started again.",
    effect: { class: "access", sameAs: "rekey/verify" },
    access: "policy",
    run: "effect",
    reply,
    fields: SHARE_FIELDS,
    operations: {
      read: {
        summary: "Show the progress of the verification.",
        handler: (context) => transact(services, context, status),
      },
      update: {
        summary: "Submit a new share.",
        handler: (context, fields) =>
          submit(services, context, fields, async (tx, namespace, share) =>
            verifiedBody(await rekeys.verify(tx, namespace, share)),
          ),
      },
      delete: {
        summary: "Restart the verification with a new nonce.",
        handler: (context) => {
          requireSudo(context);
          return transact(services, context, (tx, namespace) => {
            rekeys.restartVerification(tx, namespace);
            return status(tx, namespace);
          });
        },
      },
    },
    synopsis: "Verify the namespace's new key shares.",
    description: "The current shares stay valid until a threshold of the new ones was submitted.",
  });
}

function requireSudo({ sudo }: Context): void {
  if (!sudo) throw new PermissionDeniedError();
}

/** The request's namespace in the state of a later transaction. */
function current({ namespaces }: Services, tx: Transaction, context: Context): SealableNamespace {
  const namespace = namespaces.tree(tx, "write").ownerOf(ownedBy(context.namespace));
  if (namespace === undefined || namespace.closing || !isSealable(namespace)) throw new NamespaceNotFoundError();
  return namespace;
}

async function transact(
  services: Services,
  context: Context,
  body: (tx: Transaction, namespace: SealableNamespace, hold: Hold) => Promise<JsonMembers>,
): Promise<DataResponse> {
  const data = await services.volatileSecrets.commit(context.request, (tx, hold) =>
    body(tx, current(services, tx, context), hold),
  );
  return { kind: "data", data };
}

/** Like `transact`, with the request's share. */
async function submit(
  services: Services,
  context: Context,
  fields: Fields<typeof SHARE_FIELDS>,
  body: (tx: Transaction, namespace: SealableNamespace, share: RekeyShare) => Promise<JsonMembers>,
): Promise<DataResponse> {
  const share = shareOf(fields.get("key"));
  try {
    const nonce = nonceOf(fields.get("nonce"), "rekey");
    return await transact(services, context, (tx, namespace, hold) => body(tx, namespace, { share, nonce, hold }));
  } finally {
    share.fill(0);
  }
}
