/**
 * The parameters of a held call as its approvers see them. A value is shown only if the endpoint declares its field, and
 * the field is known to hold no secret. Of everything else, such as the data of a KV secret, they see the names.
 */
import type { Target } from "@strongroom/core/endpoint";
import type { CoreRequest } from "@strongroom/core/request";
import type { FieldSchema, FieldSchemas, JsonNode, JsonObject, JsonValue } from "@strongroom/logical";
import { isPublicName } from "./public-names.ts";

const HIDDEN = "(hidden)";
/** The maps whose members have names of the client's choice, and are no place for a secret. */
const LABELS = /(?:^|_)(?:annotations|claims|extensions|labels|lengths|mappings|meta|metadata|options|tags)$/;
const MISPLACED_SECRET = /pass|pwd|secret|token|key$/i;
const SCALARS: ReadonlySet<FieldSchema["type"]> = new Set(["int", "bool", "duration", "signed-duration"]);
/** The pipeline reads these parameters of a query. */
const SNAPSHOT_FIELDS: FieldSchemas = Object.fromEntries(
  ["read_snapshot_id", "recover_snapshot_id", "recover_source_path", "scan"].map((name) => [
    name,
    { type: name === "scan" ? "bool" : "string", description: "" },
  ]),
);
const STORES: ReadonlySet<string> = new Set(["kv", "generic", "cubbyhole"]);
const MAX_DEPTH = 8;

/** The query and the body of one call, by the names of their parameters. */
export function shownParameters(target: Target, query: CoreRequest["query"], body: JsonObject | undefined): JsonValue {
  const { route, captures } = target.match ?? {};
  // The body of an unversioned secret is its content, whatever its members are called.
  const isContent = route?.takesArbitraryInput === true && body !== undefined && STORES.has(target.mount.type);
  const declared = isContent ? [] : Object.entries(route?.fields ?? {});
  const fields = Object.fromEntries(declared.filter(([name]) => captures?.has(name) !== true));
  const secret = (name: string): boolean => isSecretIn(target, name);
  const members = (body?.members() ?? []).map(({ key, value }) => [
    key,
    shown(key, value, { fields, secret, depth: 0 }),
  ]);
  const parameters = [...query].map(([name, values]) => {
    const schema = schemaIn(fields, name) ?? schemaIn(SNAPSHOT_FIELDS, name);
    const isShown = schema !== undefined && (SCALARS.has(schema.type) || !secret(name));
    // A mark keeps a parameter of the query from hiding one of the body.
    return [body === undefined ? name : `?${name}`, isShown ? withoutLogin(name, values.join(",")) : HIDDEN];
  });
  return Object.fromEntries([...members, ...parameters]);
}

/** A few names are secrets in one mount, and not in another. */
function isSecretIn({ mount }: Target, name: string): boolean {
  if (name === "id" && mount.path === "auth/token/") return true;
  if (name === "key" && mount.path === "identity/") return false;
  return !isPublicName(name) && !(name === "keys" && mount.type === "kv");
}

/** Says which members of the map `name` are secrets. The `keys` of a KV reference have only paths and fixed text. */
function secretsIn(name: string, { secret }: Scope): Scope["secret"] {
  if (name === "keys") return () => false;
  return LABELS.test(name) ? (member) => MISPLACED_SECRET.test(member) : secret;
}

interface Scope {
  /** `settings`: any name is a field, as in a map of options. */
  readonly fields: FieldSchemas | "settings";
  readonly secret: (name: string) => boolean;
  readonly depth: number;
}

function shown(name: string, node: JsonNode, scope: Scope): JsonValue {
  const schema = scope.fields === "settings" ? SETTING : schemaIn(scope.fields, name);
  const isSecret = schema === undefined || (!SCALARS.has(schema.type) && !schema.isBatch && scope.secret(name));
  if (isSecret || scope.depth >= MAX_DEPTH) return node.kind === "object" ? namesOf(node) : HIDDEN;
  const depth = scope.depth + 1;
  if (node.kind === "array") return node.elements().map((item) => shown(name, item, { ...scope, depth }));
  if (node.kind === "object") {
    const fields = schema.isBatch ? scope.fields : (schema.members ?? "settings");
    const secret = fields === "settings" ? secretsIn(name, scope) : scope.secret;
    return Object.fromEntries(
      node.members().map(({ key, value }) => [key, shown(key, value, { fields, secret, depth })]),
    );
  }
  // A batch that is no list of objects could be anything.
  if (schema.isBatch) return HIDDEN;
  const text = node.asString();
  return text === undefined
    ? (node.asBoolean() ?? node.asInteger() ?? node.asNumberText() ?? null)
    : withoutLogin(name, text);
}

const SETTING: FieldSchema = { type: "json", description: "" };

function schemaIn(fields: FieldSchemas, name: string): FieldSchema | undefined {
  return Object.hasOwn(fields, name) ? fields[name] : undefined;
}

function namesOf(node: JsonNode): JsonValue {
  return Object.fromEntries(node.members().map(({ key }) => [key, HIDDEN]));
}

/** Hides a private key in any text, and in an address its password or its TOTP seed. */
function withoutLogin(name: string, text: string): string {
  const keyless = text.replaceAll(/(PRIVATE KEY-----)[A-Za-z0-9+/=\s\\]{16,}/g, `$1${HIDDEN}`);
  if (!/(?:url|uri|endpoint|address|host)s?$/.test(name)) return keyless;
  return keyless
    .replaceAll(/:(?!\{\{|\/\/)[^\s@]{1,256}@/g, `:${HIDDEN}@`)
    .replaceAll(/\b(password|pwd|secret|token)=(?!\{\{)[^\s;&]{1,256}/gi, `$1=${HIDDEN}`);
}
