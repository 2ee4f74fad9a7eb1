/** `keys` and `keys/:name`: keys that the server makes for an authenticator app, or takes over from another service. */
import {
  definePath,
  type FieldSchemas,
  type Fields,
  fromBase32,
  invalidField,
  ONE_TIME_CODE_ALGORITHMS,
  type PathDefinition,
  qrImage,
  type RequestContext,
  readOtpauthUrl,
  writeOtpauthUrl,
} from "@strongroom/logical";
import { addressNameOf } from "../common/name-field.ts";
import { codeSettings, deleteKey, KEYS, type KeyRow, writeKey } from "./key-row.ts";

const FIELDS = {
  name: { type: "string", description: "The name of the key." },
  generate: { type: "bool", description: "Whether the server makes a new key.", default: false },
  exported: {
    type: "bool",
    description: "Whether the response has a new key as URL and QR code. It cannot be read later.",
    default: true,
  },
  key_size: { type: "int", description: "The length of a new key in bytes.", default: 20 },
  key: { type: "string", secret: true, description: "The key of another service, in base32." },
  url: {
    type: "string",
    secret: true,
    meaning: "trimmed",
    description: "The otpauth:// URL of another service, in place of the key and its settings.",
  },
  issuer: { type: "string", description: "The name of the service." },
  account_name: { type: "string", description: "The name of the user at the service." },
  period: { type: "duration", description: "How long a code is valid (default 30s)." },
  algorithm: {
    type: "string",
    choices: ONE_TIME_CODE_ALGORITHMS,
    meaning: "upper-case",
    description: "SHA1 (default), SHA256 or SHA512.",
  },
  digits: { type: "int", choices: [6, 8], description: "The length of a code: 6 (default) or 8." },
  skew: {
    type: "int",
    choices: [0, 1],
    description: "How many periods before and after the current one are accepted: 0 or 1.",
    default: 1,
  },
  qr_size: { type: "int", description: "The width of the QR code in pixels; 0 for none.", default: 200 },
} as const satisfies FieldSchemas;

type Given = Fields<typeof FIELDS>;

const MAX_KEY_BYTES = 1024;
const MAX_QR_SIZE = 2048;
const MAX_TEXT = 1024;

export const pathKeys: PathDefinition = definePath({
  pattern: "keys/:name",
  object: { noun: "key", list: "keys" },
  returnsSecrets: ["barcode"],
  form: {
    common: ["generate", "url", "key", "issuer", "account_name"],
    conditions: [
      { when: "generate", is: [false], fields: ["url", "key"] },
      { when: "generate", is: [true], fields: ["exported", "key_size", "qr_size"] },
    ],
  },
  rewrite: "never",
  fields: FIELDS,
  operations: {
    update: {
      summary: "Create a key, in place of the one with the same name.",
      effect: { revealsKey: () => true },
      handler: async (context, _request, fields) => {
        const name = addressNameOf(fields);
        const generates = fields.get("generate");
        const key = generates ? generated(context, fields) : takenOver(fields);
        writeKey(context.storage, name, key);
        if (!generates || !fields.get("exported")) return { kind: "empty" };
        const size = fields.get("qr_size");
        if (size < 0 || size > MAX_QR_SIZE) throw invalidField(`the qr_size value must be from 0 to ${MAX_QR_SIZE}`);
        const url = writeOtpauthUrl({ ...key, ...codeSettings(key) });
        const barcode = size === 0 ? {} : { barcode: (await qrImage(url, size)).toString("base64") };
        return { kind: "data", data: { ...barcode, url } };
      },
    },
    read: KEYS.readOperation("Show the settings of the key, without the key.", addressNameOf, shown),
    delete: {
      summary: "Delete the key. The trash keeps it, by default for seven days.",
      handler: ({ storage }, _request, fields) => {
        deleteKey(storage, addressNameOf(fields));
        return { kind: "empty" };
      },
    },
  },
  synopsis: "Manages keys for one-time passwords.",
  description: "Reading code/ with the name of a key makes a code, and writing to it checks one.",
});

export const pathKeyList: PathDefinition = KEYS.listPath("keys");

function generated({ entropy }: RequestContext, fields: Given): KeyRow {
  for (const name of ["url", "key"] as const) {
    if ((fields.get(name) ?? "") !== "") throw invalidField(`a ${name} should not be passed if generate is true`);
  }
  const size = fields.get("key_size");
  if (size < 1 || size > MAX_KEY_BYTES) throw invalidField(`the key_size value must be from 1 to ${MAX_KEY_BYTES}`);
  if ((fields.get("account_name") ?? "") === "") {
    throw invalidField("the account_name value is required for generated keys");
  }
  if ((fields.get("issuer") ?? "") === "") throw invalidField("the issuer value is required for generated keys");
  return { secret: Buffer.from(entropy.bytes(size)).toString("base64"), ...settingsOf(fields) };
}

/** The settings of the URL come before the fields. */
function takenOver(fields: Given): KeyRow {
  const given = fields.get("url") ?? "";
  const url = given === "" ? undefined : readOtpauthUrl(given);
  const text = url?.secret ?? fields.get("key") ?? "";
  if (text === "") throw invalidField("the key value is required");
  const secret = fromBase32(text);
  if (secret === undefined || secret.length === 0) throw invalidField("invalid key value: it is not base32");
  if (secret.length > MAX_KEY_BYTES) throw invalidField(`the key is longer than ${MAX_KEY_BYTES} bytes`);
  return { secret: Buffer.from(secret).toString("base64"), ...settingsOf(fields, url) };
}

function settingsOf(
  fields: Given,
  url?: { readonly [name in "issuer" | "accountName" | "algorithm" | "digits" | "period"]: string | undefined },
): Omit<KeyRow, "secret"> {
  const issuer = url?.issuer ?? fields.get("issuer") ?? "";
  const accountName = url?.accountName ?? fields.get("account_name") ?? "";
  if (issuer.length > MAX_TEXT || accountName.length > MAX_TEXT) {
    throw invalidField(`issuer and account_name have at most ${MAX_TEXT} characters`);
  }
  const wanted = (url?.algorithm ?? fields.get("algorithm") ?? "SHA1").toUpperCase();
  const algorithm = ONE_TIME_CODE_ALGORITHMS.find((name) => name === wanted);
  if (algorithm === undefined) throw invalidField("the algorithm value is not valid");
  const digits = Number(url?.digits ?? fields.get("digits") ?? 6);
  if (digits !== 6 && digits !== 8) throw invalidField("the digits value can only be 6 or 8");
  const periodSeconds = Number(url?.period ?? fields.get("period") ?? 30);
  if (!Number.isInteger(periodSeconds) || periodSeconds < 1) {
    throw invalidField("the period value must be greater than zero");
  }
  const skew = fields.get("skew");
  if (skew !== 0 && skew !== 1) throw invalidField("the skew value must be 0 or 1");
  return { issuer, accountName, algorithm, digits, periodSeconds, skew };
}

function shown({ accountName, algorithm, digits, issuer, periodSeconds }: KeyRow) {
  return { account_name: accountName, algorithm, digits, issuer, period: periodSeconds };
}
