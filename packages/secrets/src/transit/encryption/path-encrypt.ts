/** `encrypt/:name`: encrypts, and makes the key if there is none and the token may create one. */

import {
  definePath,
  type FieldSchemas,
  type Fields,
  invalid,
  type LogicalResponse,
  NEEDS_PREPARE,
  noEffect,
  type PathDefinition,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { fromBase64 } from "../base64.ts";
import { answerItems, BATCH_INPUT, type Items, itemsOf, PARTIAL_FAILURE } from "../batch.ts";
import { ASSOCIATED_DATA, CONTEXT, KEY_VERSION, NAME, nameOf, PADDING_SCHEME } from "../fields.ts";
import { createKey, keyPaths, readSettings } from "../keys/key-rows.ts";
import type { KeySettings } from "../keys/key-settings.ts";
import { AEAD_TYPE_NAMES, keyTypeOf } from "../keys/key-types.ts";
import { NEW_KEY } from "../keys/new-key.ts";
import { newMaterial } from "../keys/new-material.ts";
import { prepareRotation, settingsForUse } from "../keys/rotation.ts";
import { readMountConfig } from "../mount-config.ts";
import { Encryption } from "./encryption.ts";

const NO_KEY = "encryption key not found";

const FIELDS = {
  name: NAME,
  plaintext: { type: "string", secret: true, size: "body", description: "The plaintext in base64; may be empty." },
  context: CONTEXT,
  associated_data: ASSOCIATED_DATA,
  iv: noEffect("string", "Only AES-CBC uses it, and there are no such keys."),
  nonce: { type: "string", description: "Refused: nonces are made here. Keys with convergent encryption ignore it." },
  padding_scheme: PADDING_SCHEME,
  key_version: KEY_VERSION,
  type: {
    type: "string",
    choices: AEAD_TYPE_NAMES,
    description:
      "The type of a key that is created: aes256-gcm96, aes128-gcm96, chacha20-poly1305 or xchacha20-poly1305.",
    default: "aes256-gcm96",
  },
  convergent_encryption: {
    type: "bool",
    description: "Whether a key that is created encrypts equal plaintexts alike.",
    default: false,
  },
  batch_input: BATCH_INPUT,
  partial_failure_response_code: PARTIAL_FAILURE,
} as const satisfies FieldSchemas;

export const pathEncrypt: PathDefinition = definePath({
  pattern: "encrypt/:name",
  task: { title: "Encrypt", names: "keys" },
  effect: "session",
  form: { common: ["plaintext"] },
  fields: FIELDS,
  operations: {
    create: {
      summary: "Encrypt data, and create the key if it is missing.",
      effect: { class: "key", also: "keys/:name" },
      handler: (context, _request, fields) => encrypt(context, fields),
    },
    update: {
      summary: "Encrypt data.",
      prepare: prepareRotation,
      preparesOnDemand: true,
      handler: (context, _request, fields) => encrypt(context, fields),
    },
  },
  existence: (context, _request, fields) => readSettings(context.storage, nameOf(fields)) !== undefined,
  synopsis: "Encrypts data.",
  description:
    "Returns text that begins with vault:v and the key's version. Nothing is stored: the client keeps the ciphertext.",
});

function encrypt(context: RequestContext, fields: Fields<typeof FIELDS>): LogicalResponse | Promise<LogicalResponse> {
  const { storage, entropy } = context;
  const name = nameOf(fields);
  const items = itemsOf(fields, ["plaintext", "context", "associated_data", "nonce", "padding_scheme", "key_version"]);
  checkItems(items);
  const isNew = readSettings(storage, name) === undefined;
  const settings = isNew ? newKey(context, name, fields, items) : settingsForUse(context, name, NO_KEY);
  if (settings === undefined) return NEEDS_PREPARE;
  const encryption = new Encryption({ storage, name, settings });
  encryption.checkBatch(items);
  const options = {
    pacer: storage.pacer,
    failureStatus: 400,
    partialStatus: fields.get("partial_failure_response_code"),
  } as const;
  let encrypted = 0;
  const response = answerItems(items, options, (item) => {
    const plaintext = fromBase64(item.plaintext ?? "");
    const result = encryption.encrypt(plaintext, item.key_version ?? 0, item, entropy);
    encrypted++;
    return result;
  });
  if (!isNew) return response;
  // A request that encrypts nothing leaves no key behind.
  const finish = (answered: LogicalResponse): LogicalResponse => {
    if (encrypted === 0) for (const path of keyPaths(name, settings)) storage.delete(path);
    return answered;
  };
  return response instanceof Promise ? response.then(finish) : finish(response);
}

/** Throws `LogicalError` for a request that is refused as a whole. */
function checkItems({ items, isBatch }: Items): void {
  const incomplete = items.findIndex(({ plaintext }) => plaintext === undefined);
  if (incomplete !== -1) {
    const where = isBatch ? `batch_input[${incomplete}]: ` : "";
    throw invalid(`${where}missing plaintext to encrypt`);
  }
  const withContext = items.filter(({ context = "" }) => context !== "").length;
  if (withContext !== 0 && withContext !== items.length) {
    throw invalid("some items of batch_input have a context and others lack one");
  }
}

/** A key for requests like this one: with derivation if they have a context. */
function newKey(
  { storage, entropy, nowMs }: RequestContext,
  name: string,
  fields: Fields<typeof FIELDS>,
  { items }: Items,
): KeySettings {
  if (readMountConfig(storage).disableUpsert) {
    throw refused(NO_KEY);
  }
  const type = keyTypeOf(fields.get("type"));
  if (type.family !== "aead") throw invalid(`unknown key type ${type.name}`);
  const derived = (items[0]?.context ?? "") !== "";
  const convergent = fields.get("convergent_encryption");
  if (convergent && !derived) throw invalid("a new convergent key is derived, so the request needs a context");
  const material = present(
    newMaterial(type, { entropy, keyBytes: 0, prepared: undefined, purpose: "" }),
    "the key is symmetric",
  );
  const first = { material, createdMs: Math.floor(nowMs) };
  return createKey(storage, name, { ...NEW_KEY, type, derived, convergent }, first);
}
