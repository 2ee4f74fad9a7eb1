/** `sys/ceremony/generate-root`: starts the generation of a root token with a key share in place of a token. */
import { SealedError } from "@strongroom/barrier";
import { readLocally } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalid } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { decodeSealRecord, findCommitment, WrongShareError } from "@strongroom/seal";
import { SEAL_RECORD_KEY } from "@strongroom/storage";
import { generateRootBody } from "./generate-root-body.ts";
import { nonceOf } from "./nonce.ts";
import { shareOf } from "./share-field.ts";
import { TOKEN_ENCODING_FIELDS, tokenEncodingOf } from "./token-encoding.ts";

const SHARES_MAX = 255;

export function startRootTokenPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  const { seal, store, barrier, entropy } = dependencies;
  const { operations } = seal;

  /** Throws `WrongShareError` unless this node's seal has a commitment to the share. */
  const checkShare = (share: Uint8Array): void => {
    const row = readLocally(store, (tx) => tx.peek(SEAL_RECORD_KEY));
    const record = decodeSealRecord(present(row, "an unsealed cluster has a seal").value);
    if (findCommitment(share, record, record.commitments) === undefined) throw new WrongShareError();
  };

  return defineSystemPath({
    pattern: "ceremony/generate-root",
    effect: "session",
    access: "open",
    run: "effect",
    reply: "plain",
    fields: {
      key: {
        type: "json",
        secret: true,
        description: "One current share, in hexadecimal or base64. It counts as the first one.",
      },
      more_keys: {
        type: "json",
        secret: true,
        description: "A list of further shares. With enough of them, the response has the encoded token.",
      },
      ...TOKEN_ENCODING_FIELDS,
    },
    operations: {
      update: {
        summary: "Start to generate a root token, without a token.",
        handler: async (_context, fields) => {
          if (barrier.sealed) throw new SealedError();
          const more = fields.get("more_keys");
          const others = more?.kind === "array" ? more.elements() : [];
          if ((more !== undefined && more.kind !== "array") || others.length >= SHARES_MAX)
            throw invalid(`'more_keys' must be a list of fewer than ${SHARES_MAX} shares`);
          const shares: Uint8Array[] = [];
          try {
            for (const node of [fields.get("key"), ...others]) shares.push(shareOf(node));
            for (const share of shares) checkShare(share);
            const { encoding, otp } = await tokenEncodingOf(fields.get("otp"), fields.get("pgp_key"), entropy);
            let view = await operations.beginRootToken(encoding);
            const { id, nonce } = view;
            for (const share of shares) {
              if (view.state !== "collecting") break;
              view = await operations.giveRootTokenShare(nonceOf(nonce, "generation"), share);
            }
            return { kind: "data", data: { ...generateRootBody(view, view.required), otp, ceremony_id: id } };
          } finally {
            for (const share of shares) share.fill(0);
          }
        },
      },
    },
    synopsis: "Start to generate a root token with a key share.",
    description:
      "This path serves clusters whose tokens with sudo are lost. Apart from the shares, fields and response are those of " +
      "sys/generate-root/attempt.",
  });
}
