/** `secret`, `optionalSecret`, `secrets` and `pkiCert`, with the fields that they have in Vault's agent. */
import { type JsonObject, keptKeysOf, type Secret } from "@strongroom/delivery";
import { trimAround } from "@strongroom/runtime";
import {
  type Call,
  FunctionError,
  type Functions,
  fn,
  isList,
  JsonNumber,
  NIL_LIST,
  parseJson,
  StringMap,
  Struct,
  StructWithMethods,
  Time,
  type Value,
  variadic,
} from "@strongroom/template";
import { named } from "./host-functions.ts";
import { certificatesIn, keysIn } from "./pem-blocks.ts";
import { SecretKeys } from "./secret-keys.ts";
import type { Rendering } from "./types.ts";

/** One request counts as this many steps, so that a loop cannot send more than 20,000. */
const REQUEST_STEPS = 100;

export const SECRET_FUNCTIONS: Functions<Rendering> = {
  secret: variadic(["string"], "string", async ({ budget, context }: Call<Rendering>, path, ...pairs) => {
    budget.spend(REQUEST_STEPS);
    const parameters = pairs.length === 0 ? undefined : parametersOf(pairs);
    // An empty argument asks for a write without data, such as that of a new secret ID.
    const isBareWrite = pairs.length > 0 && pairs.every((pair) => pair === "");
    const secret = await context.reader.secret(pathOf(path), parameters, isBareWrite ? { method: "PUT" } : {});
    if (secret === undefined && pairs.length > 0) return null;
    if (secret === undefined) throw new FunctionError(`no secret exists at ${named(path, context)}`);
    budget.spend(0, secret.json.length);
    return structOf(secret, path, context);
  }),
  optionalSecret: fn(["string"], async ({ budget, context }: Call<Rendering>, path) => {
    budget.spend(REQUEST_STEPS);
    const secret = await context.reader.secret(pathOf(path));
    budget.spend(0, secret?.json.length);
    return secret === undefined ? null : structOf(secret, path, context);
  }),
  secrets: fn(["string"], async ({ budget, context }: Call<Rendering>, path) => {
    budget.spend(REQUEST_STEPS);
    const names = path === "" ? [] : await context.reader.list(pathOf(path), { keeps: true });
    return names.length === 0 ? NIL_LIST : names;
  }),
  pkiCert: variadic(["string"], "string", async ({ budget, context }: Call<Rendering>, path, ...pairs) => {
    budget.spend(REQUEST_STEPS);
    const issued = await context.certificate({ path: pathOf(path), parameters: parametersOf(pairs) });
    // With format=pem_bundle, `certificate` also holds the key and the issuer.
    const [Cert] = certificatesIn(issued.certificate);
    if (Cert === undefined) throw new FunctionError("the response has no certificate in PEM");
    const [Key = ""] = keysIn(issued.privateKey ?? "");
    const [CA = ""] = certificatesIn(issued.issuingCa ?? "");
    const CAChain = certificatesIn((issued.caChain ?? [CA]).join("\n"));
    return new PemStruct("PemEncoded", { Cert, Key, CA, CAChain });
  }),
};

class PemStruct extends StructWithMethods {
  override methods(): Functions {
    return { Data: fn([], () => this) };
  }
}

function pathOf(given: string): string {
  const path = trimAround(given.trim(), "/");
  if (path === "") throw new FunctionError("the path is empty");
  return path;
}

function parametersOf(pairs: readonly string[]): JsonObject {
  const entries = pairs
    .filter((pair) => pair !== "")
    .map((pair) => {
      const at = pair.indexOf("=");
      if (at < 0) throw new FunctionError("an argument after the path does not have the form key=value");
      return [pair.slice(0, at).trim(), pair.slice(at + 1).trim()] as const;
    });
  return Object.fromEntries(entries);
}

/** Each call gets its own copy, because `mergeMap` and `sprig_set` change maps. */
function structOf(secret: Secret, path: string, context: Rendering): Struct {
  const body = membersOf(secret.json === "" ? null : parseJson(secret.json));
  const auth = membersOf(body.value("auth"));
  const wrapping = membersOf(body.value("wrap_info"));
  return new Struct("Secret", {
    RequestID: body.text("request_id"),
    LeaseID: secret.leaseId,
    LeaseDuration: body.integer("lease_duration"),
    Renewable: secret.renewable,
    Data: dataOf(body.map("data"), secret, path, context),
    Warnings: body.list("warnings"),
    Auth:
      body.value("auth") &&
      new Struct("SecretAuth", {
        ClientToken: auth.text("client_token"),
        Accessor: auth.text("accessor"),
        Policies: auth.list("policies"),
        Metadata: new StringMap(auth.map("metadata")),
        LeaseDuration: auth.integer("lease_duration"),
        Renewable: auth.value("renewable") === true,
      }),
    WrapInfo:
      body.value("wrap_info") &&
      new Struct("SecretWrapInfo", {
        Token: wrapping.text("token"),
        TTL: wrapping.integer("ttl"),
        CreationTime: new Time(Date.parse(wrapping.text("creation_time")) || 0),
        WrappedAccessor: wrapping.text("wrapped_accessor"),
      }),
  });
}

function dataOf(data: Map<string, Value>, secret: Secret, path: string, { keep }: Rendering): Value {
  const values = secret.kvVersion === 2 ? data.get("data") : data;
  if (keep === undefined || secret.kvVersion === undefined || !(values instanceof Map)) return data;
  const keys = new SecretKeys(values, () =>
    keptKeysOf(keep, pathOf(path), secret).map(([key, value]) => [key, parseJson(JSON.stringify(value))]),
  );
  return secret.kvVersion === 2 ? new Map(data).set("data", keys) : keys;
}

/** Reads the members of an object as Go does: one that is missing has the zero of its type. */
function membersOf(object: Value) {
  const value = (name: string): Value => (object instanceof Map ? (object.get(name) ?? null) : null);
  const typed =
    <T>(convert: (member: Value) => T) =>
    (name: string): T =>
      convert(value(name));
  return {
    value,
    text: typed((member) => (typeof member === "string" ? member : "")),
    integer: typed((member) => (member instanceof JsonNumber ? BigInt(Math.trunc(Number(member.text))) : 0n)),
    list: typed((member) => (isList(member) && member.length > 0 ? member : NIL_LIST)),
    map: typed((member) => (member instanceof Map ? member : new Map<string, Value>())),
  };
}
