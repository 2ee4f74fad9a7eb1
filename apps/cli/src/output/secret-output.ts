/** Prints responses that can contain a token or a wrapping token besides data, like Vault's tool. */

import type { ApiBody } from "../http/server-api.ts";
import type { Context } from "../input/context.ts";
import type { Format } from "./format.ts";
import { displayMember, print, printWarnings, type Row, table } from "./output.ts";

type Fields = Readonly<Record<string, unknown>>;

const POLICY_LISTS = new Set(["token_policies", "identity_policies", "policies"]);

interface SecretFields {
  /** Fields outside of the data, in the order of the table. */
  readonly envelope: Fields;
  readonly data: Fields;
  /** Fields that only `-field` finds. */
  readonly hidden?: Fields;
}

function secretFields(body: ApiBody): SecretFields {
  const { auth } = body;
  if (auth != null) {
    const metadata = (auth["metadata"] ?? {}) as Fields;
    const envelope = {
      token: auth["client_token"],
      token_accessor: auth["accessor"],
      token_duration: auth["lease_duration"],
      token_renewable: auth["renewable"],
      token_policies: auth["token_policies"],
      identity_policies: auth["identity_policies"] ?? [],
      policies: auth["policies"],
      ...Object.fromEntries(Object.entries(metadata).map(([key, value]) => [`token_meta_${key}`, value])),
    };
    return { envelope, data: {} };
  }
  const { lease_id: leaseId, lease_duration: leaseSeconds, renewable } = body;
  // Some paths of sys/ respond without an envelope.
  const data = Object.hasOwn(body, "data") ? (body.data ?? {}) : body;
  if (leaseId !== undefined && leaseId !== "") {
    const envelope = { lease_id: leaseId, lease_duration: leaseSeconds, lease_renewable: renewable };
    return { envelope, data, hidden: { data } };
  }
  // Time for which a client can cache the data.
  const envelope = typeof leaseSeconds === "number" && leaseSeconds > 0 ? { refresh_interval: leaseSeconds } : {};
  return { envelope, data, hidden: { data, lease_duration: leaseSeconds } };
}

/**
 * Prints a response. `done` replaces an empty table, since the response to a write may contain nothing but warnings.
 */
export async function printSecret(
  context: Context,
  format: Format,
  body: ApiBody,
  field?: string,
  done = "",
): Promise<number> {
  const { envelope, data, hidden = {} } = secretFields(body);
  // A single field hides what else the token has got.
  if (field !== undefined && (body.auth ?? body.wrap_info) != null) printWarnings(context, body);
  if (field !== undefined && !Object.hasOwn(data, field) && Object.hasOwn(hidden, field)) {
    return print(context, format, { body, fields: hidden }, field);
  }
  const rows: readonly Row[] = [
    ...Object.entries(envelope).map(([key, value]) => [key, displayEnvelope(key, value)]),
    ...Object.keys(data)
      .sort()
      .map((key) => [key, displayMember(key, data[key])]),
  ];
  return print(
    context,
    format,
    { body, fields: { ...envelope, ...data }, table: () => (rows.length === 0 ? done : table(["Key", "Value"], rows)) },
    field,
  );
}

/** The duration of a token without an end is "∞". Policies are quoted, so that names with spaces are recognizable. */
function displayEnvelope(key: string, value: unknown): string {
  if (key === "token_duration" && value === 0) return "∞";
  if (POLICY_LISTS.has(key) && Array.isArray(value)) return `[${value.map((name) => JSON.stringify(name)).join(" ")}]`;
  return displayMember(key, value);
}
