/** `verify/:name`, with the hash function in the path too: checks signatures and HMACs. */
import {
  definePath,
  type FieldSchemas,
  type Fields,
  invalid,
  noEffect,
  type PathDefinition,
  unsupported,
} from "@strongroom/logical";
import { fromBase64 } from "../base64.ts";
import { answerItems, BATCH_INPUT, type Items, itemsOf } from "../batch.ts";
import type { NamedKey } from "../encryption/encryption.ts";
import { CONTEXT, NAME, nameOf } from "../fields.ts";
import { requireUsable } from "../keys/key-rows.ts";
import { withHashSegment } from "../optional-segment.ts";
import { checkContexts } from "./context-check.ts";
import { hmacHash, verifyHmac } from "./hmac.ts";
import { hashNameOf, SIGNATURE_FIELDS, Signing, signatureOptions } from "./signing.ts";

const FIELDS = {
  name: NAME,
  input: { type: "string", secret: true, size: "body", description: "What was signed, in base64." },
  signature: { type: "string", secret: true, size: "medium", description: "The signature, as signing returned it." },
  hmac: { type: "string", secret: true, description: "The HMAC, in place of a signature." },
  context: CONTEXT,
  batch_input: BATCH_INPUT,
  ...SIGNATURE_FIELDS,
  cmac: { ...unsupported("string", "There are no CMAC keys: use hmac."), secret: true },
  mac_length: noEffect("int", "Only a CMAC uses it."),
} as const satisfies FieldSchemas;

export const pathVerify: PathDefinition = definePath({
  pattern: "verify/:name",
  effect: "none",
  form: { common: ["input", "signature", "hmac", "hash_algorithm"] },
  fields: FIELDS,
  operations: {
    update: {
      summary: "Verify a signature or an HMAC.",
      handler: async ({ storage }, _request, fields) => {
        const name = nameOf(fields);
        const items = itemsOf(fields, ["input", "signature", "hmac", "context"]);
        const subject = subjectOf(items);
        const settings = requireUsable(storage, name, "signature verification key not found");
        const key = { storage, name, settings };
        const check = subject === "hmac" ? checkHmac(key, fields) : await checkSignature(key, fields);
        checkContexts(key, items, subject);
        return answerItems(items, { failureStatus: 200, failed: { valid: false }, pacer: storage.pacer }, (item) => {
          if (item.input === undefined && items.isBatch) throw invalid("missing input");
          const input = fromBase64(item.input ?? "", "unable to decode input as base64: ");
          return { valid: check(input, item[subject] ?? "", item.context) };
        });
      },
    },
  },
  synopsis: "Verifies signatures and HMACs.",
  description: "The response says whether the signature or HMAC is valid. A text that cannot be one is an error.",
});

export const pathVerifyWith: PathDefinition = withHashSegment(pathVerify, "hash_algorithm");

type Check = (input: Uint8Array, claimed: string, context: string | undefined) => boolean;

function checkHmac(key: NamedKey, fields: Fields<typeof FIELDS>): Check {
  const hash = hmacHash(hashNameOf(fields));
  return (input, claimed) => verifyHmac(key, claimed, hash, input);
}

async function checkSignature(key: NamedKey, fields: Fields<typeof FIELDS>): Promise<Check> {
  const signing = await Signing.of(key, signatureOptions(fields), "verification");
  return (input, claimed, context) => signing.verify(input, claimed, context);
}

/** What the items give to verify, which must be the same for all. A signature counts where both are given. */
function subjectOf({ items, isBatch }: Items): "signature" | "hmac" {
  const given = (name: "signature" | "hmac"): number => items.filter((item) => (item[name] ?? "") !== "").length;
  const [signatures, hmacs] = [given("signature"), given("hmac")];
  if (signatures === items.length) return "signature";
  if (hmacs === items.length) return "hmac";
  if (!isBatch) throw invalid("neither a 'signature' nor an 'hmac' were given to verify");
  if (signatures + hmacs === 0) throw invalid("no batch_input elements have 'signature' or 'hmac'");
  throw invalid("one batch verifies either signatures or HMACs: give each item the same one of the two");
}
