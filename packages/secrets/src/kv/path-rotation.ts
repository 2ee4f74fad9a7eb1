/** `rotation/<path>`: the schedule on which a secret rotates itself, or its due date. */

import {
  CA_RULE_FIELDS,
  type Captures,
  checkWebhookSecret,
  checkWebhookUrl,
  type DeletedRows,
  definePath,
  type FieldSchemas,
  type Fields,
  formatDuration,
  formatTimestamp,
  invalidField,
  type JsonValue,
  type LogicalResponse,
  listResponse,
  nameTaken,
  newWebhookSecret,
  type Operation,
  type PathDefinition,
  publicAddress,
  type RequestContext,
  type RestoreContext,
  type RowReader,
  readPemField,
  refused,
  type Touch,
  type TouchContext,
  UNUSED_WEBHOOK_CA,
  WEBHOOK_CA,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { touch } from "./capabilities.ts";
import { readableVersion } from "./find-version.ts";
import type { KeyMetadata } from "./key-metadata.ts";
import { KvRows } from "./kv-rows.ts";
import { mandateIn, shownOwner } from "./ownership.ts";
import { referenceOf } from "./references/reference-rows.ts";
import { maySeeKeys, requireWebhookAccess, requireWrite, whyStopped } from "./rotation-access.ts";
import { dueMsOf, ROTATIONS, type RotationRow, type Webhook } from "./rotation-row.ts";
import { asFolder, PATH_FIELD, readableKey, secretKey } from "./secret-key.ts";

const fields = {
  path: PATH_FIELD,
  period: { type: "duration", description: "The time between two rotations, or from a new version to its due date." },
  key: {
    type: "string",
    // The name of a key, not its value.
    secret: false,
    description: "The key of the secret that gets a new value. Without one, the secret only gets a due date.",
  },
  password_policy: {
    type: "string",
    meaning: "trimmed-lower-case",
    description: "The policy for new values (default: 20 letters, digits and hyphens).",
  },
  webhook_url: {
    type: "string",
    secret: publicAddress,
    description: "An address that must accept each new value before it becomes a version. Empty removes the webhook.",
  },
  webhook_secret: {
    type: "string",
    secret: true,
    description: "The secret that signs the calls, as whsec_BASE64 (default: a new one, which is returned once).",
  },
  webhook_ca_cert: {
    type: "string",
    isCa: true,
    size: "large",
    description: "The authorities of the webhook's certificate, in PEM (default: those of the system).",
  },
  ...CA_RULE_FIELDS,
  adopt: { type: "bool", description: "Starts a stopped webhook again, with this token as its owner." },
  force: { type: "bool", description: "Deletes the rotation even if it holds a value that the webhook may have set." },
} as const satisfies FieldSchemas;

type Given = Fields<typeof fields>;

const MIN_PERIOD_S = 5;
const PENDING = "the webhook may have set a value that is not a version yet";
const UNENCRYPTED = "The webhook does not use https, so new values cross the network unencrypted.";

export const pathRotation: PathDefinition = definePath({
  pattern: "rotation/*path",
  object: {
    noun: "rotation",
    list: "rotation/*path",
    stays: "Both servers would rotate the secret. Set them at the cut-over",
  },
  openSettings: [UNUSED_WEBHOOK_CA],
  effect: { asksPolicies: true, touches: touchesOf },
  trash: { restore },
  form: { required: ["period"], common: ["key", "password_policy", "webhook_url"] },
  fields,
  operations: {
    read: { summary: "Show a secret's rotation and when it is due.", handler: (c, _r, f) => read(c, f) },
    list: { summary: "List the secrets and folders that have rotations.", handler: (c, _r, f) => list(c, f) },
    update: { summary: "Set a secret's rotation, or change what is given.", handler: (c, _r, f) => write(c, f) },
    delete: { summary: "End a secret's rotation. Its versions stay.", handler: (c, _r, f) => remove(c, f) },
  },
  synopsis: "Rotates one key of a secret on a schedule, or gives the secret a due date.",
  description:
    "A change needs update or patch on data/ of the secret. If the rotation has or gets a webhook, it also needs read " +
    "there, and sudo there or on this path. The token then owns the webhook, which stops when that owner loses its access. " +
    "A read returns due_time, last_rotation_time, last_error and state. The state is scheduled, due, pending (the webhook " +
    "has not confirmed a value), overwritten (a client has changed the webhook's key), deleted or stopped.",
});

/** A webhook gets the secret's values, and stops at a gate. */
function touchesOf({ storage, mount }: TouchContext, given: Given, operation: Operation): readonly Touch[] {
  if (operation === "read" || operation === "list") return [];
  const name = secretKey(given);
  const before = ROTATIONS.read(storage, name)?.webhook;
  const standing = operation === "update" && Boolean(given.get("webhook_url") ?? before);
  const steps = standing || before !== undefined ? (["update", "read"] as const) : (["update"] as const);
  return steps.map((step) => ({ ...touch(mount, step, "data", name), standing }));
}

function read(context: RequestContext, given: Given): LogicalResponse {
  const name = readableKey(given);
  const row = name === undefined ? undefined : ROTATIONS.read(context.storage, name);
  if (name === undefined || row === undefined) return { kind: "not-found" };
  return { kind: "data", data: shown(context, name, row) };
}

async function list({ storage }: RequestContext, given: Given): Promise<LogicalResponse> {
  return listResponse(await storage.list(ROTATIONS.path(asFolder(given.get("path")))));
}

async function write(context: RequestContext, given: Given): Promise<LogicalResponse> {
  const { storage } = context;
  const name = secretKey(given);
  requireWrite(context, name);
  const before = ROTATIONS.read(storage, name);
  if (before?.webhook !== undefined || given.get("webhook_url")) requireWebhookAccess(context, name);
  const metadata = requireVersion(context, name);
  const merged = merge(context, before, given);
  requireOwnKey(storage, name, merged.key);
  const isKept = merged.webhook !== undefined && given.get("webhook_url") === undefined;
  if (isKept && before?.webhook !== undefined && given.get("adopt") !== true)
    requireRunning(context, name, before.webhook);
  const row = { ...merged, webhook: merged.webhook && (await owned(context, merged.webhook)) };
  if (before?.pending !== undefined && (row.key !== before.key || row.webhook === undefined)) {
    throw refused(`${PENDING}: complete the rotation before you change its key or remove the webhook`);
  }
  const { webhook } = row;
  store(context, name, { row, metadata });
  const isGenerated =
    webhook !== undefined && ![before?.webhook?.secret, given.get("webhook_secret")].includes(webhook.secret);
  const warnings = [
    ...(given.get("key") ? keyWarnings(context, name, row.key) : []),
    ...(webhook ? warningsOf(webhook, isKept) : []),
  ];
  return {
    kind: "data",
    data: { ...shown(context, name, row), ...(isGenerated && { webhook_secret: webhook.secret }) },
    ...(warnings.length > 0 && { warnings }),
  };
}

/** It keeps its owner. A pending value stays discarded, since only `force` deletes a rotation that has one. */
function restore(context: RestoreContext, deleted: DeletedRows, { path: name = "" }: Captures): readonly string[] {
  const row = { ...ROTATIONS.require(deleted, name), pending: undefined };
  requireWrite(context, name);
  if (row.webhook !== undefined) requireWebhookAccess(context, name);
  if (ROTATIONS.read(context.storage, name) !== undefined) throw nameTaken();
  const metadata = requireVersion(context, name);
  requireOwnKey(context.storage, name, row.key);
  store(context, name, { row, metadata });
  return [];
}

function requireVersion(context: Pick<RequestContext, "storage" | "mount">, name: string): KeyMetadata {
  const metadata = KvRows.of(context).metadata(name);
  if (metadata === undefined || metadata.currentVersion === 0)
    throw refused("the secret has no version: write it first");
  return metadata;
}

function requireOwnKey(storage: RowReader, name: string, key: string): void {
  if (referenceOf(storage, name)?.keys.some((each) => each.key === key))
    throw refused(`the key ${JSON.stringify(key)} follows another secret: rotate its source instead`);
}

function store(
  context: Pick<RequestContext, "storage" | "mount">,
  name: string,
  { row, metadata }: { readonly row: RotationRow; readonly metadata: KeyMetadata },
): void {
  const rows = KvRows.of(context);
  if (row.webhook !== undefined && !metadata.hadWebhook) {
    rows.putMetadata(name, { ...metadata, hadWebhook: true });
  } else if (ROTATIONS.read(context.storage, name) === undefined) {
    // A secret from before the mount had versions gets the row that the job's plan reads.
    rows.putMetadata(name, metadata);
  }
  ROTATIONS.write(context.storage, name, row);
}

/** An edit of other settings must not start the webhook of an owner that was locked out. Throws `LogicalError`. */
function requireRunning(context: RequestContext, name: string, { url, delegation }: Webhook): void {
  const stopped = whyStopped(mandateIn(context, delegation), context.mount, name);
  if (stopped === undefined) return;
  throw refused(
    `the rotation has a webhook to ${new URL(url).origin}, which is stopped: ${stopped}. ` +
      "Set webhook_url to replace or remove it, or set adopt to send new values there again",
  );
}

async function owned({ delegate }: RequestContext, webhook: Webhook): Promise<Webhook> {
  const delegation = await present(delegate, "a request changes a rotation")();
  return { ...webhook, delegation };
}

/** A mistyped key would be added to the secret, and the real password would never rotate. */
function keyWarnings(context: RequestContext, name: string, key: string): readonly string[] {
  const rows = KvRows.of(context);
  const version = readableVersion(rows.metadata(name), context.nowMs);
  if (version === undefined || !maySeeKeys(context, name)) return [];
  const document = rows.document(name, version);
  const kind = document.isNull() ? undefined : document.get(key)?.kind;
  const quoted = JSON.stringify(key);
  if (kind === "object" || kind === "array")
    return [`The key ${quoted} holds an ${kind}. A rotation replaces it by a text.`];
  if (kind !== undefined) return [];
  const nested = key.includes(".")
    ? " A key is a member of the secret itself; a dot does not lead into an object."
    : "";
  return [`The secret has no key ${quoted}. A rotation adds it, and changes no other key.${nested}`];
}

function warningsOf({ url }: Webhook, isKept: boolean): readonly string[] {
  const { origin, protocol } = new URL(url);
  const kept = `The rotation keeps its webhook: each new value goes to ${origin}. An empty webhook_url removes it.`;
  return [...(isKept ? [`${kept} This token now owns it.`] : []), ...(protocol === "http:" ? [UNENCRYPTED] : [])];
}

function remove(context: RequestContext, given: Given): LogicalResponse {
  const name = secretKey(given);
  requireWrite(context, name);
  const row = ROTATIONS.read(context.storage, name);
  if (row === undefined) return { kind: "empty" };
  if (row.webhook !== undefined) requireWebhookAccess(context, name);
  if (row.pending !== undefined && given.get("force") !== true) {
    throw refused(`${PENDING}: complete the rotation, or discard that value with force`);
  }
  ROTATIONS.delete(context.storage, name);
  return { kind: "empty" };
}

/** Throws `LogicalError` for settings that cannot work. */
function merge(context: RequestContext, before: RotationRow | undefined, given: Given): RotationRow {
  const periodSeconds = given.get("period") ?? before?.periodSeconds;
  if (periodSeconds === undefined) throw invalidField("period is required, such as 720h");
  if (periodSeconds < MIN_PERIOD_S) throw invalidField(`period must be ${MIN_PERIOD_S} seconds or more`);
  const key = given.get("key") ?? before?.key ?? "";
  const passwordPolicy = given.get("password_policy") ?? before?.passwordPolicy ?? "";
  const webhook = mergeWebhook(context, before?.webhook, given);
  if (key === "" && (passwordPolicy !== "" || webhook !== undefined)) {
    throw invalidField("a password_policy or a webhook needs a key to rotate");
  }
  // Throws if there is no such policy.
  if (given.get("password_policy")) context.generatePassword?.(passwordPolicy);
  const kept = before?.key === key ? before : { ...before, sinceMs: context.nowMs, version: 0, isRequested: undefined };
  const overwrittenMs = before?.key === key && webhook !== undefined ? before.overwrittenMs : undefined;
  return { ...kept, periodSeconds, key, passwordPolicy, webhook, error: undefined, overwrittenMs };
}

function mergeWebhook({ entropy }: RequestContext, before: Webhook | undefined, given: Given): Webhook | undefined {
  const url = given.get("webhook_url") ?? before?.url ?? "";
  if (url === "") {
    if (!given.get("webhook_secret") && !given.get("webhook_ca_cert")) return undefined;
    throw invalidField("webhook_secret and webhook_ca_cert need a webhook_url");
  }
  checkWebhookUrl(url);
  const secret = (given.get("webhook_secret") ?? before?.secret) || newWebhookSecret(entropy);
  checkWebhookSecret(secret);
  const caCert = given.get("webhook_ca_cert") ?? before?.caCert ?? "";
  if (caCert !== "" && readPemField("webhook_ca_cert", caCert, ["certificate"]).length === 0) {
    throw invalidField("webhook_ca_cert contains no certificate in PEM");
  }
  WEBHOOK_CA.check(given, { before, after: { url, caCert } });
  return { url, secret, caCert };
}

function shown(context: RequestContext, name: string, row: RotationRow): { readonly [name: string]: JsonValue } {
  const metadata = KvRows.of(context).metadata(name);
  const dueMs = dueMsOf(row, metadata);
  const planned = dueMs <= context.nowMs ? "due" : "scheduled";
  const idle = row.overwrittenMs === undefined ? planned : "overwritten";
  const isDeleted = readableVersion(metadata, context.nowMs) === undefined;
  const mandate = row.webhook && mandateIn(context, row.webhook.delegation);
  const stopped = mandate && whyStopped(mandate, context.mount, name);
  return {
    ...(row.webhook && WEBHOOK_CA.shown(row.webhook)),
    due_time: formatTimestamp(dueMs),
    key: row.key,
    last_error: stopped ?? row.error ?? "",
    last_rotation_time: row.version === 0 ? "" : formatTimestamp(row.sinceMs),
    ...(mandate && shownOwner(mandate)),
    password_policy: row.passwordPolicy,
    period: formatDuration(row.periodSeconds),
    state: (stopped && "stopped") ?? (row.pending && "pending") ?? (isDeleted ? "deleted" : idle),
    webhook_url: row.webhook?.url ?? "",
  };
}
