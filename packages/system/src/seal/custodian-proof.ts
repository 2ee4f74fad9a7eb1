/** `sys/custodians/proof`: a custodian proves that a share still exists. The share stays where it is. */

import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalid } from "@strongroom/logical";
import { equalBytes, fromHex, toHex } from "@strongroom/runtime";
import { isShareProof, WrongShareError } from "@strongroom/seal";
import { custodiansBody, readCustody, writeCustodians } from "./custodians.ts";

/** How long a custodian may take to answer a challenge. */
const PROOF_TTL_MS = 10 * 60 * 1000;

export function custodianProofPath(): SystemPath {
  return defineSystemPath({
    pattern: "custodians/proof",
    effect: "setting",
    access: "login",
    fields: {
      commitment: { type: "string", description: "The share's public key, in hexadecimal." },
      signature: {
        type: "string",
        secret: true,
        size: "medium",
        description: "The challenge signed with the share's key, in hexadecimal.",
      },
      time: { type: "int", description: "The challenge's time." },
    },
    operations: {
      read: {
        summary: "Request a challenge.",
        handler: ({ transaction, nowMs }) => {
          const { barrierId, generation } = readCustody(transaction).record;
          return { kind: "data", data: { barrier_id: toHex(barrierId), generation, time: Math.floor(nowMs) } };
        },
      },
      update: {
        summary: "Prove that a share exists.",
        handler: ({ transaction, nowMs }, fields) => {
          const [commitment, signature] = [bytesOf(fields.get("commitment")), bytesOf(fields.get("signature"))];
          const timeMs = fields.get("time") ?? 0;
          if (timeMs > nowMs || nowMs - timeMs > PROOF_TTL_MS) {
            throw invalid("the challenge has expired; request another one");
          }
          const { record, custodians } = readCustody(transaction);
          const index = record.commitments.findIndex((known) => equalBytes(known, commitment));
          const proof = { barrierId: record.barrierId, generation: record.generation, timeMs };
          if (index < 0 || !isShareProof(signature, commitment, proof)) throw new WrongShareError();
          const proven = custodians.map((one, i) =>
            i === index ? { ...one, provenMs: Math.max(one.provenMs, timeMs) } : one,
          );
          writeCustodians(transaction, { record, custodians: proven });
          return { kind: "data", data: { ...custodiansBody({ record, custodians: proven }), share: index + 1 } };
        },
      },
    },
    synopsis: "Prove that a key share exists.",
    description:
      "The client signs the challenge with a key that it derives from the share, and sends only the signature. Nothing is " +
      "opened. `strongroom ceremony drill` does this.",
  });
}

function bytesOf(text: string | undefined): Uint8Array {
  if (text === undefined || !/^([0-9a-f]{2})+$/i.test(text)) {
    throw invalid("commitment and signature must be given in hexadecimal");
  }
  return fromHex(text.toLowerCase());
}
