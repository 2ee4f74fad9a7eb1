/** `identity/mfa/method/totp`: the codes of authenticator apps as a second factor, and the secrets of entities. */

import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import type { TotpMethod } from "@strongroom/core/identity";
import {
  type FieldSchemas,
  type Fields,
  fromBase32,
  invalid,
  type LogicalResponse,
  noEffect,
  ONE_TIME_CODE_ALGORITHMS,
  qrImage,
  refused,
  writeOtpauthUrl,
} from "@strongroom/logical";
import { authMountsOf, personOf } from "../access/login-names.ts";
import { METHOD_ID, methodTypePaths, unknownMethod } from "./mfa-method.ts";

type Services = Pick<CoreServices, "dependencies" | "identities" | "mounts">;

/** A longer name would need a QR code with more pixels. */
const LABEL_CHARACTERS = 64;

const SETTINGS = {
  issuer: { type: "string", description: "The name that authenticator apps show." },
  period: { type: "duration", description: "Seconds for which a code is valid (default: 30)." },
  key_size: { type: "int", description: "Bytes of the secrets (default: 20)." },
  qr_size: { type: "int", description: "Width of QR codes in pixels; 0 for none (default: 200)." },
  algorithm: {
    type: "string",
    choices: ONE_TIME_CODE_ALGORITHMS,
    meaning: "upper-case",
    description: `${ONE_TIME_CODE_ALGORITHMS.join(", ")} (default: SHA1).`,
  },
  digits: { type: "int", choices: [6, 8], description: "6 (default) or 8." },
  skew: {
    type: "int",
    choices: [0, 1],
    description: "0 or 1 (default): accept the codes before and after the current one.",
  },
  max_validation_attempts: { type: "int", description: "Wrong codes in a row before a pause (default: 5)." },
  enable_self_enrollment: noEffect("bool", "A user with a token enrols at identity/mfa/method/totp/generate."),
} as const satisfies FieldSchemas;

const ENROLMENT = {
  key: {
    type: "string",
    secret: true,
    description: "The secret in base32. Without it, an imported one is removed.",
    default: "",
  },
  period: SETTINGS.period,
  algorithm: SETTINGS.algorithm,
  digits: SETTINGS.digits,
} as const satisfies FieldSchemas;

const DEFAULTS: Omit<TotpMethod, "id" | "name"> = {
  type: "totp",
  issuer: "",
  periodSeconds: 30,
  keyBytes: 20,
  qrPixels: 200,
  algorithm: "SHA1",
  digits: 6,
  skew: 1,
  maxAttempts: 5,
};

type Settings = Fields<typeof SETTINGS>;

export function mfaTotpPaths(services: Services): readonly SystemPath[] {
  return [
    ...methodTypePaths<typeof SETTINGS, TotpMethod>(services, {
      type: "totp",
      title: "TOTP",
      fields: SETTINGS,
      required: ["issuer"],
      changed: (names, before, fields) => keepingEnrolments(before, changed(names, before, fields)),
    }),
    ...secretPaths(services),
  ];
}

function secretPaths(services: Services): readonly SystemPath[] {
  const { mfa, entities } = services.identities;
  const entityOf = ({ transaction }: SystemContext, id: string): string => {
    if (entities.get(transaction, id) === undefined) throw refused("invalid entity ID");
    return id;
  };
  const entity = { type: "string", refersTo: "entity", description: "The ID of the entity.", default: "" } as const;
  return [
    defineSystemPath({
      pattern: "mfa/method/totp/generate",
      effect: "access",
      returnsSecrets: ["barcode", "url"],
      access: "policy",
      fields: { method_id: METHOD_ID },
      operations: {
        update: {
          summary: "Create the TOTP secret of this request's entity.",
          handler: (context, fields) => {
            const id = context.identity.entity?.id;
            if (id === undefined) throw refused("missing entityID");
            return generate(services, context, { methodId: fields.get("method_id"), entityId: id });
          },
        },
      },
      synopsis: "Create the TOTP secret of this request's entity.",
      description: "Returns the QR code for the authenticator app, once.",
    }),
    defineSystemPath({
      pattern: "mfa/method/totp/admin-generate",
      effect: { class: "access", also: "mfa/method/totp/generate", revealsKey: () => true },
      returnsSecrets: ["barcode", "url"],
      access: "policy",
      fields: { method_id: METHOD_ID, entity_id: entity },
      operations: {
        update: {
          summary: "Create the TOTP secret of an entity.",
          handler: (context, fields) => {
            const methodId = fields.get("method_id");
            return generate(services, context, { methodId, entityId: entityOf(context, fields.get("entity_id")) });
          },
        },
      },
      synopsis: "Create the TOTP secret of an entity.",
      description: "Returns the QR code for the authenticator app, once.",
    }),
    defineSystemPath({
      pattern: "mfa/method/totp/admin-destroy",
      effect: { class: "access", also: "mfa/method/totp/generate" },
      access: "policy",
      fields: { method_id: METHOD_ID, entity_id: entity },
      operations: {
        update: {
          summary: "Delete the TOTP secret of an entity.",
          handler: (context, fields) => {
            const method = usableMethod(services, context, fields.get("method_id"));
            mfa.deleteSecret(context.transaction, method.id, entityOf(context, fields.get("entity_id")));
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Delete the TOTP secret of an entity.",
      description: "The entity can then get a new one, for example after the loss of a phone.",
    }),
    defineSystemPath({
      pattern: "import/totp",
      effect: { class: "access", also: "mfa/method/totp/generate" },
      move: "open",
      access: "sudo",
      fields: {
        ...ENROLMENT,
        method_id: METHOD_ID,
        entity_id: entity,
        replace: {
          type: "bool",
          description: "Also replace or remove a secret that was generated here.",
          default: false,
        },
      },
      operations: {
        update: {
          summary: "Store or remove the TOTP secret that an entity has at another server.",
          handler: (context, fields) => {
            const method = usableMethod(services, context, fields.get("method_id"));
            const entityId = entityOf(context, fields.get("entity_id"));
            takeOver(services, context, { method, entityId, replaces: fields.get("replace") }, fields);
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Take over the TOTP secret of an entity from another server.",
      description: "Without `replace`, a secret that was generated here is neither replaced nor removed.",
    }),
  ];
}

async function generate(
  services: Services,
  context: SystemContext,
  { methodId, entityId }: { readonly methodId: string; readonly entityId: string },
): Promise<LogicalResponse> {
  const { mfa } = services.identities;
  const { transaction, entropy } = context;
  const method = usableMethod(services, context, methodId);
  if (mfa.secret(transaction, method, entityId) !== undefined) {
    return { kind: "empty", warnings: [`Entity already has a secret for MFA method ${JSON.stringify(method.name)}`] };
  }
  const secret = entropy.bytes(method.keyBytes);
  mfa.setSecret(transaction, method, entityId, secret);
  return { kind: "data", data: await shownKey(method, secret, labelOf(services, context, entityId)) };
}

/** Returns a key as authenticator apps read it: the URL, and its QR code as a PNG image in base64. */
export async function shownKey(
  method: TotpMethod,
  secret: Uint8Array,
  label: string,
): Promise<{ readonly barcode: string; readonly url: string }> {
  const accountName = Array.from(label.toWellFormed()).slice(0, LABEL_CHARACTERS).join("");
  const url = writeOtpauthUrl({ ...method, secret, accountName });
  return { barcode: method.qrPixels === 0 ? "" : (await qrImage(url, method.qrPixels)).toString("base64"), url };
}

function takeOver(
  { identities: { mfa } }: Services,
  { transaction }: SystemContext,
  {
    method,
    entityId,
    replaces,
  }: { readonly method: TotpMethod; readonly entityId: string; readonly replaces: boolean },
  fields: Fields<typeof ENROLMENT>,
): void {
  const before = mfa.secret(transaction, method, entityId);
  const secret = fromBase32(fields.get("key"));
  if (secret === undefined) throw invalid("key must be in base32");
  if (secret.length === 0) {
    if (replaces || before?.imported !== undefined) mfa.deleteSecret(transaction, method.id, entityId);
    return;
  }
  // The codes that were used here stay used.
  if (before?.secret === Buffer.from(secret).toString("base64")) return;
  if (before !== undefined && before.imported === undefined && !replaces) {
    throw refused("the entity has enrolled here, and keeps that secret");
  }
  const imported = {
    algorithm: algorithmOf(fields.get("algorithm") ?? DEFAULTS.algorithm),
    digits: digitsOf(fields.get("digits") ?? DEFAULTS.digits),
    periodSeconds: fields.get("period") ?? DEFAULTS.periodSeconds,
  };
  check({ ...method, ...imported, keyBytes: secret.length });
  mfa.setSecret(transaction, method, entityId, secret, imported);
}

/** Returns the name under which an authenticator app lists the entity's codes. */
function labelOf(services: Services, { transaction: tx, namespace }: SystemContext, entityId: string): string {
  const entity = services.identities.entities.get(tx, entityId);
  return entity === undefined ? entityId : personOf(authMountsOf({ services, tx }, namespace), entity);
}

/** The method may be that of an ancestor, whose enforcement applies here. Throws `LogicalError` if there is none. */
function usableMethod({ identities }: Services, { transaction }: SystemContext, id: string): TotpMethod {
  const method = identities.mfa.usableMethod(transaction, id);
  if (method?.type !== "totp") throw unknownMethod(id);
  return method;
}

function changed(names: Pick<TotpMethod, "id" | "name">, stored: TotpMethod | undefined, fields: Settings): TotpMethod {
  const before = stored ?? DEFAULTS;
  const method: TotpMethod = {
    ...before,
    ...names,
    issuer: fields.get("issuer") ?? before.issuer,
    periodSeconds: fields.get("period") ?? before.periodSeconds,
    keyBytes: fields.get("key_size") ?? before.keyBytes,
    qrPixels: fields.get("qr_size") ?? before.qrPixels,
    algorithm: algorithmOf(fields.get("algorithm") ?? before.algorithm),
    digits: digitsOf(fields.get("digits") ?? before.digits),
    skew: fields.get("skew") ?? before.skew,
    maxAttempts: fields.get("max_validation_attempts") ?? before.maxAttempts,
  };
  check(method);
  return method;
}

function keepingEnrolments(before: TotpMethod | undefined, after: TotpMethod): TotpMethod {
  const { algorithm, digits, periodSeconds } = before ?? after;
  if (algorithm === after.algorithm && digits === after.digits && periodSeconds === after.periodSeconds) return after;
  return { ...after, original: after.original ?? { algorithm, digits, periodSeconds } };
}

function check({ issuer, periodSeconds, keyBytes, qrPixels, skew, maxAttempts }: TotpMethod): void {
  if (issuer === "") throw refused("issuer must be set");
  if (periodSeconds < 1) throw refused("period must be greater than zero");
  if (keyBytes < 10 || keyBytes > 128) throw refused("key_size must be between 10 and 128");
  if (qrPixels < 0 || qrPixels > 4096) throw refused("qr_size must be between 0 and 4096");
  if (skew !== 0 && skew !== 1) throw refused("skew can only be 0 or 1");
  if (maxAttempts < 1) throw refused("max_validation_attempts must be greater than zero");
}

function algorithmOf(given: string): TotpMethod["algorithm"] {
  const algorithm = ONE_TIME_CODE_ALGORITHMS.find((name) => name === given.toUpperCase());
  if (algorithm === undefined) throw refused("unrecognized algorithm");
  return algorithm;
}

function digitsOf(given: number): TotpMethod["digits"] {
  if (given === 6 || given === 8) return given;
  throw refused("digits can only be 6 or 8");
}
