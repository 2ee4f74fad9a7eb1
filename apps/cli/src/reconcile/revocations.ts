/** Recognizes the audit records of revocations. */
import { hash } from "node:crypto";
import { type Data, hasSucceeded, isWrite, type Place, placeOf, type RequestRecord } from "./recorded-request.ts";
import type { RecordedRoute } from "./recorded-route.ts";

const ENDED_KINDS = ["token", "parent_token", "secret_id", "lease", "certificate"] as const;

export interface Revocation {
  /** `request` is repeated as it was, without a body. `unnamed` is a revocation whose record does not show its subject. */
  readonly kind: (typeof ENDED_KINDS)[number] | "logout" | "batch" | "offboarding" | "request" | "unnamed";
  /** The path of the role for a secret ID, the mount for a certificate or an issuer, and otherwise the namespace. */
  readonly place: string;
  /** An accessor, a lease ID, a serial number or an entity ID, in clear or as an HMAC. The path for a `request` or an `offboarding`. */
  readonly name: string;
  /** `name` is the HMAC of the credential itself, and only the record of its creation or use has its accessor. */
  readonly byValue?: true;
  /** A login with the secret ID `name`, which ended it only if it had one use. */
  readonly isLogin?: true;
  /** The ID of a certificate's issuer. */
  readonly issuer?: string | undefined;
  /** The ID, usually as an HMAC, of the issuer or the client that the path meant. In the backup, its name may be another's. */
  readonly subject?: string | undefined;
  /** The name that an offboarding was given. */
  readonly client?: string | undefined;
  readonly time: string;
  /** The path of the request, with its namespace. */
  readonly path: string;
}

type Found = Omit<Revocation, "time" | "path">;
type Reader = (record: RequestRecord, place: Place, captures: RecordedRoute["captures"]) => Found | undefined;

const byPrefix: Reader = (_record, { namespace, path }) => ({ kind: "request", place: namespace, name: path });

const unwrapped: Reader = (record) => {
  const name = given(record, "token") || (record.request?.client_token ?? "");
  return { kind: "token", place: "", name, byValue: true };
};

const certificate: Reader = (record, { mount }) => {
  const serial = given(record, "serial_number");
  return serial === ""
    ? { kind: "unnamed", place: mount, name: record.time }
    : { kind: "certificate", place: mount, name: serial };
};

/** The routes whose records never have `ended`. */
const BY_ROUTE: Readonly<Record<string, Reader>> = {
  "sys/:leases/revoke-prefix/*prefix": byPrefix,
  "sys/:leases/revoke-force/*prefix": byPrefix,
  "sys/:offboard/*client": ({ response }, { namespace, path }, { client }) => {
    return { kind: "offboarding", place: namespace, name: path, client, subject: clientIdOf(response?.data ?? {}) };
  },
  "auth/token/:revoke-batch": (record, { namespace }) => {
    return { kind: "batch", place: namespace, name: given(record, "entity_id") };
  },
  "auth/token/:logout": ({ auth }) => ({ kind: "logout", place: "", name: auth?.accessor ?? "" }),
  "pki:issuer/:issuer_ref/revoke": ({ response }, { mount, path }, { issuer_ref: ref }) => {
    return { kind: "request", place: mount, name: path, subject: (response?.data?.["issuer_id"] ?? ref) as string };
  },
};

/** The others. Their requests are read if the outcome is unknown, and in records of a format without `ended`. */
const BY_REQUEST: Readonly<Record<string, Reader>> = {
  "sys/:leases/revoke": (record, { namespace }, { url_lease_id: id }) => {
    return { kind: "lease", place: namespace, name: id ?? given(record, "lease_id") };
  },
  "sys/:wrapping/unwrap": unwrapped,
  "sys/:wrapping/rewrap": unwrapped,
  "auth/token/:revoke-self": ({ auth }) => ({ kind: "token", place: "", name: auth?.accessor ?? "" }),
  "auth/token/:revoke-accessor": (record, { namespace }) => {
    return { kind: "token", place: namespace, name: given(record, "accessor") };
  },
  "auth/token/:revoke": (record, { namespace }) => {
    return { kind: "token", place: namespace, name: given(record, "token"), byValue: true };
  },
  "auth/token/:revoke-orphan": (record, { namespace }) => {
    return { kind: "parent_token", place: namespace, name: given(record, "token"), byValue: true };
  },
  "approle:role/:role_name/secret-id/destroy": (record, { mount }, { role_name: role }) => {
    return { kind: "secret_id", place: `${mount}role/${role}`, name: given(record, "secret_id"), byValue: true };
  },
  "approle:role/:role_name/secret-id-accessor/destroy": (record, { mount }, { role_name: role }) => {
    return { kind: "secret_id", place: `${mount}role/${role}`, name: given(record, "secret_id_accessor") };
  },
  "approle:login": (record, { mount }) => {
    const role = record.response?.auth?.metadata?.["role_name"];
    if (role === undefined) return undefined;
    const name = given(record, "secret_id");
    return { kind: "secret_id", place: `${mount}role/${role}`, name, byValue: true, isLogin: true };
  },
  "pki:revoke": certificate,
  // Clients without the right to revoke can send this request, so only its success counts.
  "pki:revoke-with-key": (record, ...rest) => (hasSucceeded(record) ? certificate(record, ...rest) : undefined),
};

/** Returns what a request has ended, or may have ended if its outcome is unknown. */
export function revocationOf(record: RequestRecord, route: RecordedRoute | undefined): Revocation | undefined {
  if (!isWrite(record) || route === undefined) return undefined;
  const place = placeOf(record);
  const hasOutcome = record.status === "ok" || record.committed;
  const read = readerIn(BY_ROUTE, route) ?? (hasOutcome ? byOutcome : readerIn(BY_REQUEST, route));
  const found = read?.(record, place, route.captures);
  return found?.name ? { ...found, time: record.time, path: place.namespace + place.path } : undefined;
}

/** Says whether `revocationOf` knows the requests of a route. */
export function isRepeatable(route: RecordedRoute): boolean {
  return (readerIn(BY_ROUTE, route) ?? readerIn(BY_REQUEST, route)) !== undefined;
}

/** Says whether a revocation ends all that exists at its time. To apply it again would end what was issued since. */
export function isSweeping({ kind, subject }: Revocation): boolean {
  return (kind === "request" && subject === undefined) || kind === "batch" || kind === "offboarding";
}

/** Returns the ID under which the cluster remembers a revocation. Records of the same revocation at other times share it. */
export function idOf({ kind, place, name, subject }: Revocation): string {
  // An offboarding without a recorded client must not stand for the one that further records identify.
  const doubt = kind === "offboarding" && subject === undefined ? ["unidentified"] : [];
  return hash("sha256", JSON.stringify([kind, place, name, ...doubt]), "base64url").slice(0, 16);
}

/** The token whose last use the request was, whatever its outcome. */
export function spentToken({ auth, time }: RequestRecord): Revocation | undefined {
  const name = auth?.num_uses === 1 ? auth.accessor : undefined;
  return name === undefined ? undefined : { kind: "token", place: "", name, time, path: "auth/token/" };
}

/** Reads the report of an offboarding. */
export function clientIdOf(report: Data): string | undefined {
  return (report["client"] as Readonly<Record<string, string>> | undefined)?.["id"];
}

function readerIn(readers: Readonly<Record<string, Reader>>, { id, canonicalId }: RecordedRoute): Reader | undefined {
  return readers[id] ?? readers[canonicalId];
}

function byOutcome(
  { ended }: RequestRecord,
  { namespace, mount }: Place,
  captures: RecordedRoute["captures"],
): Found | undefined {
  const { name = "", of } = ended ?? {};
  const kind = ENDED_KINDS.find((each) => each === ended?.kind);
  if (kind === "secret_id") return { kind, place: `${mount}role/${of ?? captures["role_name"]}`, name };
  if (kind === "certificate") return { kind, place: mount, name, issuer: of };
  return kind && { kind, place: kind === "lease" ? namespace : "", name };
}

function given({ request }: RequestRecord, field: string): string {
  const value = request?.data?.[field];
  return typeof value === "string" ? value : "";
}
