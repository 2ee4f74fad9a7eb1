/** `acme/import/account/:keyid` and `acme/import/eab/:key_id`: accounts and binding keys that another server has made. */
import { hash, type KeyObject } from "node:crypto";
import {
  definePath,
  type FieldSchemas,
  type Fields,
  invalid,
  type JsonNode,
  type PathDefinition,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { parseCertificate, requireSerial } from "@strongroom/x509";
import { readCertificate } from "../certificates/certificate-row.ts";
import { timestampMs } from "../times.ts";
import { ACCOUNTS, type Account, deleteAccount, findAccount, pemOf, writeAccount } from "./account-row.ts";
import { BINDING_KEYS } from "./binding-key.ts";
import { endOfDay } from "./expiry.ts";
import { canonical } from "./identifier.ts";
import { isId } from "./ids.ts";
import { writeOwnership } from "./issuance.ts";
import { parseJwk } from "./jws.ts";
import { AcmeProblem } from "./problem.ts";

const STATUSES = ["valid", "deactivated", "revoked"] as const;
const MAX_SERIALS = 100;

const COMMON = {
  directory: {
    type: "string",
    description: "The directory below the mount, such as roles/web/acme/.",
    default: "acme/",
  },
  created_time: {
    type: "string",
    meaning: "time",
    description: "The time of its creation in RFC 3339 (default: now).",
  },
} as const satisfies FieldSchemas;

const ACCOUNT_FIELDS = {
  ...COMMON,
  keyid: { type: "string", description: "The ID of the account.", default: "" },
  jwk: { type: "object", description: "The public key of the account as a JWK." },
  status: { type: "string", choices: STATUSES, description: "valid, deactivated or revoked.", default: "valid" },
  contacts: { type: "string-slice", description: "The URLs of its contacts." },
  eab_id: { type: "string", description: "The ID of the binding key that it was created with.", default: "" },
  serial_numbers: {
    type: "comma-string-slice",
    description: `Up to ${MAX_SERIALS} stored certificates of the account, which it can then revoke.`,
  },
} as const satisfies FieldSchemas;

export const importPaths: readonly PathDefinition[] = [
  definePath({
    pattern: "acme/import/account/:keyid",
    effect: { class: "access", also: "acme/mgmt/account/keyid/:keyid" },
    move: "open",
    fields: ACCOUNT_FIELDS,
    operations: {
      update: {
        summary: "Store an account of another server.",
        async handler(context, _request, fields) {
          await importAccount(context, fields);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Takes over an ACME account.",
    description: "An account whose key, status or contacts were changed here is not replaced.",
  }),
  definePath({
    pattern: "acme/import/eab/:key_id",
    effect: {
      class: "credential",
      withoutOrigin: "it admits an ACME account, and no client of the API",
      also: "acme/new-eab",
    },
    move: "open",
    fields: {
      ...COMMON,
      key_id: { type: "string", description: "The ID of the key.", default: "" },
      key: { type: "string", secret: true, description: "The key in base64url.", default: "" },
    },
    operations: {
      update: {
        summary: "Store an unused binding key of another server.",
        handler({ storage, nowMs }, _request, fields) {
          const [id, key] = [checkId(fields.get("key_id")), fields.get("key")];
          if (!/^[\w-]{22,}$/.test(key)) throw invalid("key must have 16 bytes or more, in base64url");
          if ((BINDING_KEYS.read(storage, id)?.key ?? key) !== key) throw refused("another key has this ID");
          BINDING_KEYS.write(storage, id, { key, ...commonOf(fields, nowMs) });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Takes over a key for external account binding.",
    description: "The key admits one account to its directory.",
  }),
];

async function importAccount({ storage, nowMs }: RequestContext, fields: Fields<typeof ACCOUNT_FIELDS>): Promise<void> {
  const id = checkId(fields.get("keyid"));
  const key = keyOf(fields.get("jwk"));
  const serials = fields.get("serial_numbers") ?? [];
  const status = STATUSES.find((each) => each === fields.get("status"));
  if (status === undefined) throw invalid("status must be valid, deactivated or revoked");
  if (serials.length > MAX_SERIALS) throw invalid(`serial_numbers has at most ${MAX_SERIALS} members`);
  const common = commonOf(fields, nowMs);
  const state = { publicKey: pemOf(key), status, contact: fields.get("contacts") ?? [] };
  const before = ACCOUNTS.read(storage, id);
  // The source's next certificate does not conflict with a change here.
  const isNews = before?.importedDigest !== digestOf(state);
  if (before !== undefined && isNews && before.importedDigest !== digestOf(before)) {
    throw refused("the account was changed here, and is kept");
  }
  if (isNews && (findAccount(storage, common.directory, key)?.id ?? id) !== id) {
    throw refused("the client has created another account with this key here");
  }
  let usedUntilMs = before?.usedUntilMs ?? nowMs;
  for (const serial of serials) {
    const certificate = readCertificate(storage, requireSerial(serial));
    if (certificate === undefined) throw refused("a certificate of the account is not stored here");
    const { dns, ips } = (await parseCertificate(certificate.der)).altNames;
    writeOwnership(storage, certificate, { accountId: id, names: [...dns, ...ips].map(canonical) });
    usedUntilMs = Math.max(usedUntilMs, endOfDay(certificate.notAfterMs));
    await storage.pacer.step();
  }
  const account: Account =
    before !== undefined && !isNews
      ? { ...before, usedUntilMs }
      : { id, ...common, ...state, usedUntilMs, bindingId: fields.get("eab_id"), importedDigest: digestOf(state) };
  if (before !== undefined) deleteAccount(storage, before);
  writeAccount(storage, account);
}

function digestOf({ publicKey, status, contact }: Pick<Account, "contact" | "publicKey" | "status">): string {
  return hash("sha256", JSON.stringify([publicKey, status, contact]), "base64url");
}

function commonOf(fields: Fields<typeof COMMON>, nowMs: number): Pick<Account, "createdMs" | "directory"> {
  const [directory, time] = [fields.get("directory"), fields.get("created_time")];
  if (!/^(?:issuer\/[^/]+\/)?(?:roles\/[^/]+\/)?acme\/$/.test(directory)) {
    throw invalid("directory must be the path of one, such as acme/ or roles/web/acme/");
  }
  return { directory, createdMs: time ? timestampMs("created_time", time) : nowMs };
}

function checkId(id: string): string {
  if (isId(id)) return id;
  throw invalid("the ID must be a UUID in lower case");
}

function keyOf(jwk: JsonNode | undefined): KeyObject {
  try {
    return parseJwk(jwk);
  } catch (error) {
    throw error instanceof AcmeProblem ? invalid(error.message) : error;
  }
}
