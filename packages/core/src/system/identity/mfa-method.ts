/** `identity/mfa/method`: methods for a second factor, and the secrets of entities. Only `totp` is supported. */
import {
  type FieldSchemas,
  type Fields,
  LogicalError,
  type LogicalResponse,
  ONE_TIME_CODE_ALGORITHMS,
  qrImage,
  writeOtpauthUrl,
} from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { randomUuid } from "../../common/base62.ts";
import { namespaceOf } from "../../common/namespace.ts";
import type { MfaMethod } from "../../identity/mfa/mfa-store.ts";
import type { JsonMembers } from "../../request/request.ts";
import type { CoreServices } from "../services.ts";
import type { SystemContext } from "../system-context.ts";
import { defineSystemPath, type SystemPath } from "../system-path.ts";
import { requireIdentityVersion } from "./identity-fields.ts";

const SETTINGS = {
  method_name: { type: "string", description: "A name that clients can use instead of the id." },
  issuer: { type: "string", description: "Shown in authenticator apps." },
  period: { type: "duration", description: "Seconds for which a code is valid (default: 30)." },
  key_size: { type: "int", description: "Bytes of the secrets (default: 20)." },
  qr_size: { type: "int", description: "Width of QR codes in pixels; 0 for none (default: 200)." },
  algorithm: { type: "string", description: `${ONE_TIME_CODE_ALGORITHMS.join(", ")} (default: SHA1).` },
  digits: { type: "int", description: "6 (default) or 8." },
  skew: { type: "int", description: "0 or 1 (default): accept the codes before and after the current one." },
  max_validation_attempts: { type: "int", description: "Wrong codes in a row before a pause (default: 5)." },
} as const satisfies FieldSchemas;

const METHOD_ID = { type: "string", description: "The method's id.", default: "" } as const;

const DEFAULTS: Omit<MfaMethod, "id"> = {
  name: "",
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

export function mfaMethodPaths(services: CoreServices): readonly SystemPath[] {
  const { mfa } = services.identities;
  const read = ({ transaction }: SystemContext, id: string): LogicalResponse => {
    const method = mfa.settings(transaction).methods[id];
    return method === undefined ? { kind: "not-found" } : { kind: "data", data: methodBody(transaction, method) };
  };
  return [
    defineSystemPath({
      pattern: "mfa/method",
      access: "policy",
      run: "transaction",
      reply: "envelope",
      fields: {},
      operations: {
        list: {
          summary: "All MFA methods.",
          handler: ({ transaction }) => listed(transaction, Object.values(mfa.settings(transaction).methods)),
        },
      },
      synopsis: "All MFA methods.",
      description: "By id. Secrets are not shown.",
    }),
    defineSystemPath({
      pattern: "mfa/method/:method_id",
      access: "policy",
      run: "transaction",
      reply: "envelope",
      fields: { method_id: METHOD_ID },
      operations: {
        read: { summary: "An MFA method.", handler: (context, fields) => read(context, fields.get("method_id")) },
      },
      synopsis: "An MFA method of any type.",
      description: "By id. Secrets are not shown.",
    }),
    defineSystemPath({
      pattern: "mfa/method/totp",
      access: "policy",
      run: "transaction",
      reply: "envelope",
      fields: SETTINGS,
      operations: {
        list: {
          summary: "All TOTP methods.",
          handler: ({ transaction }) => listed(transaction, Object.values(mfa.settings(transaction).methods)),
        },
        update: {
          summary: "Create a TOTP method.",
          handler: (context, fields) => write(services, context, "", fields),
        },
      },
      synopsis: "One-time passwords of authenticator apps as a second factor.",
      description: "The response contains the id of the new method.",
    }),
    defineSystemPath({
      pattern: "mfa/method/totp/:method_id",
      access: "policy",
      run: "transaction",
      reply: "envelope",
      fields: { ...SETTINGS, method_id: METHOD_ID },
      operations: {
        read: { summary: "A TOTP method.", handler: (context, fields) => read(context, fields.get("method_id")) },
        update: {
          summary: "Change a TOTP method.",
          handler: (context, fields) => write(services, context, fields.get("method_id"), fields),
        },
        delete: {
          summary: "Delete a TOTP method.",
          handler: ({ transaction }, fields) => {
            const id = fields.get("method_id");
            const { methods, enforcements } = mfa.settings(transaction);
            const user = Object.entries(enforcements).find(([, { methodIds }]) => methodIds.includes(id));
            if (user !== undefined)
              throw refused(`methodID is still used by the enforcement ${JSON.stringify(user[0])}`);
            const { [id]: _deleted, ...others } = methods;
            mfa.save(transaction, { methods: others, enforcements });
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Read, change and delete a TOTP method.",
      description: "A method that an enforcement names cannot be deleted.",
    }),
    ...secretPaths(services),
  ];
}

function secretPaths(services: CoreServices): readonly SystemPath[] {
  const { mfa, entities } = services.identities;
  const entityOf = ({ transaction }: SystemContext, id: string): string => {
    if (entities.get(transaction, id) === undefined) throw refused("invalid entity ID");
    return id;
  };
  const entity = { type: "string", description: "The entity.", default: "" } as const;
  return [
    defineSystemPath({
      pattern: "mfa/method/totp/generate",
      access: "policy",
      run: "transaction",
      reply: "envelope",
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
      access: "policy",
      run: "transaction",
      reply: "envelope",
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
      access: "policy",
      run: "transaction",
      reply: "envelope",
      fields: { method_id: METHOD_ID, entity_id: entity },
      operations: {
        update: {
          summary: "Delete the TOTP secret of an entity.",
          handler: (context, fields) => {
            const method = requireMethod(services, context, fields.get("method_id"));
            mfa.deleteSecret(context.transaction, method.id, entityOf(context, fields.get("entity_id")));
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Delete the TOTP secret of an entity.",
      description: "The entity can then get a new one, for example after the loss of a phone.",
    }),
  ];
}

async function generate(
  services: CoreServices,
  context: SystemContext,
  { methodId, entityId }: { readonly methodId: string; readonly entityId: string },
): Promise<LogicalResponse> {
  await requireIdentityVersion(services);
  const { mfa } = services.identities;
  const { transaction, entropy } = context;
  const method = requireMethod(services, context, methodId);
  if (mfa.secret(transaction, method, entityId) !== undefined) {
    return { kind: "empty", warnings: [`Entity already has a secret for MFA method ${JSON.stringify(method.name)}`] };
  }
  const secret = entropy.bytes(method.keyBytes);
  mfa.setSecret(transaction, method, entityId, secret);
  const url = writeOtpauthUrl({ ...method, secret, accountName: entityId });
  const barcode = method.qrPixels === 0 ? "" : (await qrImage(url, method.qrPixels)).toString("base64");
  return { kind: "data", data: { barcode, url } };
}

function requireMethod({ identities }: CoreServices, { transaction }: SystemContext, id: string): MfaMethod {
  const method = identities.mfa.settings(transaction).methods[id];
  if (method === undefined) throw refused(`configuration for method ID ${JSON.stringify(id)} does not exist`);
  return method;
}

async function write(
  services: CoreServices,
  context: SystemContext,
  id: string,
  fields: Settings,
): Promise<LogicalResponse> {
  await requireIdentityVersion(services);
  const { mfa } = services.identities;
  const { transaction, entropy } = context;
  const before = id === "" ? { ...DEFAULTS, id: randomUuid(entropy) } : requireMethod(services, context, id);
  const method: MfaMethod = {
    ...before,
    name: fields.get("method_name") ?? before.name,
    issuer: fields.get("issuer") ?? before.issuer,
    periodSeconds: fields.get("period") ?? before.periodSeconds,
    keyBytes: fields.get("key_size") ?? before.keyBytes,
    qrPixels: fields.get("qr_size") ?? before.qrPixels,
    algorithm: algorithmOf(fields.get("algorithm") ?? before.algorithm),
    digits: digitsOf(fields.get("digits") ?? before.digits),
    skew: fields.get("skew") ?? before.skew,
    maxAttempts: fields.get("max_validation_attempts") ?? before.maxAttempts,
  };
  const settings = mfa.settings(transaction);
  check(method, Object.values(settings.methods));
  mfa.save(transaction, { ...settings, methods: { ...settings.methods, [method.id]: method } });
  return id === "" ? { kind: "data", data: { method_id: method.id } } : { kind: "empty" };
}

function check(method: MfaMethod, all: readonly MfaMethod[]): void {
  const { name, issuer, periodSeconds, keyBytes, qrPixels, skew, maxAttempts } = method;
  const problem =
    issuer === ""
      ? "issuer must be set"
      : periodSeconds < 1
        ? "period must be greater than zero"
        : keyBytes < 10 || keyBytes > 128
          ? "key_size must be between 10 and 128"
          : qrPixels < 0 || qrPixels > 4096
            ? "qr_size must be between 0 and 4096"
            : skew !== 0 && skew !== 1
              ? "skew can only be 0 or 1"
              : maxAttempts < 1
                ? "max_validation_attempts must be greater than zero"
                : name !== "" && all.some((each) => each.id !== method.id && each.name === name)
                  ? "another method has this method_name"
                  : undefined;
  if (problem !== undefined) throw refused(problem);
}

function algorithmOf(given: string): MfaMethod["algorithm"] {
  const algorithm = ONE_TIME_CODE_ALGORITHMS.find((name) => name === given.toUpperCase());
  if (algorithm === undefined) throw refused("unrecognized algorithm");
  return algorithm;
}

function digitsOf(given: number): MfaMethod["digits"] {
  if (given === 6 || given === 8) return given;
  throw refused("digits can only be 6 or 8");
}

function listed(tx: Transaction, methods: readonly MfaMethod[]): LogicalResponse {
  if (methods.length === 0) return { kind: "not-found" };
  const info = new Map(methods.map((method) => [method.id, methodBody(tx, method)]));
  return { kind: "data", data: { key_info: info, keys: [...info.keys()] } };
}

function methodBody(tx: Transaction, method: MfaMethod): JsonMembers {
  return {
    algorithm: method.algorithm,
    digits: method.digits,
    id: method.id,
    issuer: method.issuer,
    key_size: method.keyBytes,
    max_validation_attempts: method.maxAttempts,
    name: method.name,
    namespace_id: namespaceOf(tx).id,
    namespace_path: namespaceOf(tx).path,
    period: method.periodSeconds,
    qr_size: method.qrPixels,
    skew: method.skew,
    type: "totp",
  };
}

function refused(message: string): LogicalError {
  return new LogicalError("invalid_request", message, { fromState: true });
}
