/** Recognizes the audit records of revocations. */
import { hash } from "node:crypto";
import { type Data, hasSucceeded, isWrite, placeOf, type RequestRecord } from "./recorded-request.ts";

export const OFFBOARD = "sys/offboard/";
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
  /** The HMACs of the paths of the secrets that an offboarded client knew. "" stands for a report that was not recorded. */
  readonly known?: readonly string[];
  /** The last run of an offboarding. */
  readonly last?: { readonly time: string; readonly wasClean: boolean };
  readonly time: string;
  /** The path of the request, with its namespace. */
  readonly path: string;
}

type Found = Omit<Revocation, "time" | "path">;

/** Says whether a revocation ends all that exists at its time. To apply it again would end what was issued since. */
export function isSweeping({ kind, subject }: Revocation): boolean {
  return (kind === "request" && subject === undefined) || kind === "batch" || kind === "offboarding";
}

export function isWithinMount({ kind }: Revocation): boolean {
  return kind === "secret_id" || kind === "lease" || kind === "certificate" || kind === "request";
}

/** Returns the ID under which the cluster remembers a revocation. Records of the same revocation at other times share it. */
export function idOf({ kind, place, name, subject }: Revocation): string {
  // An offboarding without a recorded client must not stand for the one that further records identify.
  const doubt = kind === "offboarding" && subject === undefined ? ["unidentified"] : [];
  return hash("sha256", JSON.stringify([kind, place, name, ...doubt]), "base64url").slice(0, 16);
}

/** Returns what a request has ended, or may have ended if its outcome is unknown. */
export function revocationOf(record: RequestRecord): Revocation | undefined {
  if (!isWrite(record) || record.shortened) return undefined;
  const { namespace, path } = placeOf(record);
  const found = byPath(record) ?? (record.status === "ok" || record.committed ? byOutcome(record) : byBody(record));
  return found?.name ? { ...found, time: record.time, path: namespace + path } : undefined;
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

function byPath(record: RequestRecord): Found | undefined {
  const { namespace, path, mount, type, inMount } = placeOf(record);
  const data = record.response?.data ?? {};
  if (/^sys\/(?:leases\/)?revoke-(?:prefix|force)\/./.test(path))
    return { kind: "request", place: namespace, name: path };
  const issuer = type === "pki" ? /^issuer\/([^/]+)\/revoke$/.exec(inMount)?.[1] : undefined;
  if (issuer) return { kind: "request", place: mount, name: path, subject: (data["issuer_id"] ?? issuer) as string };
  if (path.startsWith(OFFBOARD)) {
    const secrets = (data["secrets"] ?? [{ path: "" }]) as readonly { readonly path: string }[];
    const [subject, last] = [clientIdOf(data), { time: record.time, wasClean: data["clean"] === true }];
    return { kind: "offboarding", place: namespace, name: path, subject, last, known: secrets.map((one) => one.path) };
  }
  if (path === "auth/token/revoke-batch") return { kind: "batch", place: namespace, name: given(record, "entity_id") };
  return path === "auth/token/logout" ? { kind: "logout", place: "", name: record.auth?.accessor ?? "" } : undefined;
}

function byOutcome(record: RequestRecord): Found | undefined {
  const { namespace, mount, inMount } = placeOf(record);
  const { name = "", of } = record.ended ?? {};
  const kind = ENDED_KINDS.find((each) => each === record.ended?.kind);
  if (kind === "secret_id") return { kind, place: `${mount}role/${of ?? inMount.split("/")[1]}`, name };
  if (kind === "certificate") return { kind, place: mount, name, issuer: of };
  return kind && { kind, place: kind === "lease" ? namespace : "", name };
}

/** Reads a record of a release before 0.4.0, or one of a request without a clear outcome. */
function byBody(record: RequestRecord): Found | undefined {
  const { namespace: place, path, mount, type, inMount } = placeOf(record);
  const ofLease = /^sys\/(?:leases\/)?revoke(?:\/(.+))?$/.exec(path);
  if (ofLease) return { kind: "lease", place, name: ofLease[1] ?? given(record, "lease_id") };
  const token = given(record, "token");
  switch (path) {
    case "auth/token/revoke-self":
      return { kind: "token", place: "", name: record.auth?.accessor ?? "" };
    case "auth/token/revoke-accessor":
      return { kind: "token", place, name: given(record, "accessor") };
    case "auth/token/revoke":
    case "auth/token/revoke-orphan":
      return { kind: path.endsWith("orphan") ? "parent_token" : "token", place, name: token, byValue: true };
    case "sys/wrapping/unwrap":
    case "sys/wrapping/rewrap":
      return { kind: "token", place: "", name: token || (record.request?.client_token ?? ""), byValue: true };
  }
  if (type === "approle") return ofAppRole(record);
  // Clients without the right to revoke can send the other requests, so only their success counts.
  const revokes = inMount === "revoke" || (hasSucceeded(record) && /^revoke-with-key$|\/revoke-cert$/.test(inMount));
  if (type !== "pki" || !revokes) return undefined;
  const serial = given(record, "serial_number");
  return serial === ""
    ? { kind: "unnamed", place: mount, name: record.time }
    : { kind: "certificate", place: mount, name: serial };
}

function ofAppRole(record: RequestRecord): Found | undefined {
  const { mount, inMount } = placeOf(record);
  const [, role, accessor] = /^role\/(.+)\/secret-id(-accessor)?\/destroy$/.exec(inMount) ?? [];
  const loggedIn = inMount === "login" ? record.response?.auth?.metadata?.["role_name"] : undefined;
  if (role === undefined && loggedIn === undefined) return undefined;
  const found = { kind: "secret_id", place: `${mount}role/${role ?? loggedIn}` } as const;
  if (accessor !== undefined) return { ...found, name: given(record, "secret_id_accessor") };
  return { ...found, name: given(record, "secret_id"), byValue: true, ...(role === undefined && { isLogin: true }) };
}

function given({ request }: RequestRecord, field: string): string {
  const value = request?.data?.[field];
  return typeof value === "string" ? value : "";
}
