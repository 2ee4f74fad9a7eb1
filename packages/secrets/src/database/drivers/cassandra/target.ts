/** The fields that a connection to Cassandra has in place of `connection_url`. */

import { createPrivateKey, X509Certificate } from "node:crypto";
import type { SecureVersion } from "node:tls";
import { type FieldSchemas, invalidField } from "@strongroom/logical";
import { type ClientTls, secureContextOf } from "@strongroom/network/tls";
import { parseDuration } from "@strongroom/runtime";
import { plainPem, usablePem } from "@strongroom/x509/pem";
import type { ConnectionSettings } from "../../driver.ts";
import { type HostAndPort, readHostAndPort } from "../connection-string.ts";
import { HOST_FIELDS } from "../host-fields.ts";

export const CASSANDRA_FIELDS: FieldSchemas = {
  ...HOST_FIELDS,
  hosts: {
    type: "string",
    meaning: "comma-separated",
    description: "The nodes of Cassandra, separated by commas. Each may have a port.",
  },
  local_datacenter: { type: "string", description: "The data centre whose hosts are preferred, for Cassandra." },
  consistency: {
    type: "string",
    description:
      "The consistency level of Cassandra's statements on tables (default QUORUM). The server chooses it for roles and permissions.",
  },
  connect_timeout: { type: "duration", description: "The wait for one host of Cassandra (default 5s)." },
  pem_bundle: {
    type: "string",
    isCa: true,
    secret: unlessKey,
    size: "large",
    pem: ["certificate", "private key"],
    description:
      "For Cassandra, in PEM: the authorities' certificates, and optionally a client certificate with its key. It is not shown if it has a key.",
  },
  pem_json: {
    type: "string",
    isCa: true,
    secret: unlessKey,
    size: "large",
    description: "The same as pem_bundle, as the JSON with which the PKI engine issues a certificate.",
  },
  tls_min_version: { type: "string", description: "The oldest TLS for Cassandra: tls12 (default) or tls13." },
  protocol_version: {
    type: "int",
    lacking: "no-effect",
    description: "The version of Cassandra's protocol is negotiated.",
  },
  // Terraform's provider expects the text that it has sent.
  socket_keep_alive: {
    type: "string",
    description: "The idle time before TCP probes a host of Cassandra, such as 30s.",
  },
  skip_verification: { type: "bool", lacking: "no-effect", description: "A login to Cassandra checks no permissions." },
};

/** The levels by their names in CQL, with the names of the library. */
const CONSISTENCIES = {
  ANY: "any",
  ONE: "one",
  TWO: "two",
  THREE: "three",
  QUORUM: "quorum",
  ALL: "all",
  LOCAL_QUORUM: "localQuorum",
  EACH_QUORUM: "eachQuorum",
  LOCAL_ONE: "localOne",
} as const;

const TLS_VERSIONS: ReadonlyMap<string, SecureVersion> = new Map([
  ["tls10", "TLSv1"],
  ["tls11", "TLSv1.1"],
  ["tls12", "TLSv1.2"],
  ["tls13", "TLSv1.3"],
]);
const DEFAULT_PORT = 9042;
const MAX_TIMEOUT_SECONDS = 3600;

export interface CassandraTarget {
  readonly hosts: readonly HostAndPort[];
  readonly username: string;
  readonly password: string;
  /** "" if no data centre is preferred. */
  readonly datacenter: string;
  readonly consistency: (typeof CONSISTENCIES)[keyof typeof CONSISTENCIES];
  readonly connectTimeoutMs: number;
  readonly keepAliveMs: number;
  /** Undefined for a connection without TLS. */
  readonly tls: ClientTls | undefined;
}

/** Throws `LogicalError` for settings that are missing or invalid. */
export function readTarget(settings: ConnectionSettings): CassandraTarget {
  const { extra, username, password } = settings;
  const hosts = readHosts(settings);
  if (username === "") throw invalidField("username cannot be empty");
  if (password === "") throw invalidField("password cannot be empty");
  const level = (extra.get("consistency") || "QUORUM").toUpperCase();
  const consistency = Object.entries(CONSISTENCIES).find(([name]) => name === level)?.[1];
  if (consistency === undefined)
    throw invalidField(`consistency must be one of ${Object.keys(CONSISTENCIES).join(", ")}`);
  const milliseconds = (field: string): number => {
    const seconds = parseDuration(extra.get(field) || "0");
    if (seconds === undefined) throw invalidField(`${field} must be a duration, such as 30s`);
    return 1000 * Math.min(MAX_TIMEOUT_SECONDS, Math.max(0, seconds));
  };
  return {
    hosts,
    username,
    password,
    datacenter: extra.get("local_datacenter") ?? "",
    consistency,
    connectTimeoutMs: milliseconds("connect_timeout") || 5000,
    keepAliveMs: milliseconds("socket_keep_alive"),
    tls: readTls(settings),
  };
}

/** Throws `LogicalError`. */
export function readHosts({ extra }: ConnectionSettings): readonly HostAndPort[] {
  const list = extra.get("hosts") ?? "";
  if (list.trim() === "") throw invalidField("hosts cannot be empty");
  const port = Number(extra.get("port") ?? 0) || DEFAULT_PORT;
  return list.split(",").map((text) => {
    const host = readHostAndPort(text.trim(), port);
    if (host === undefined) throw invalidField("hosts must be names or addresses, and ports numbers from 1 to 65535");
    return host;
  });
}

/** Any setting for TLS turns it on. */
function readTls({ extra, tls }: ConnectionSettings): ClientTls | undefined {
  const minVersion = TLS_VERSIONS.get(extra.get("tls_min_version") || "tls12");
  if (minVersion === undefined)
    throw invalidField(`tls_min_version must be one of ${[...TLS_VERSIONS.keys()].join(", ")}`);
  const [bundle = "", json = ""] = [extra.get("pem_bundle"), extra.get("pem_json")];
  if (bundle !== "" && json !== "") throw invalidField("give pem_bundle or pem_json, not both");
  const insecure = extra.get("insecure_tls") === "true" || tls?.skipVerify === true;
  if (extra.get("tls") !== "true" && !insecure && tls === undefined && bundle + json === "") return undefined;
  try {
    const given = bundle + json === "" ? {} : readBundle(bundle || pemOfJson(json));
    const { ca, certificate: cert, privateKey: key, serverName } = tls ?? {};
    const result = { ca, cert, key, ...given, serverName, insecure, minVersion };
    secureContextOf(result);
    return result;
  } catch {
    throw invalidField(
      "pem_bundle and pem_json must hold certificates in PEM, and at most one key, with its certificate",
    );
  }
}

/** The certificate of the private key is the client's. The others are trusted, and sent along as its chain. */
function readBundle(pem: string): ClientTls {
  const certificates = usablePem(pem, ["certificate"]).map((block) => plainPem([block]));
  const key = plainPem(usablePem(pem, ["private key"]));
  const cert = certificates.find(
    (each) => key !== "" && new X509Certificate(each).checkPrivateKey(createPrivateKey(key)),
  );
  if (certificates.length === 0 || (key !== "" && cert === undefined)) throw new Error("a certificate is missing");
  const ca = certificates.filter((each) => each !== cert).join("");
  return { ...(ca !== "" && { ca }), ...(cert !== undefined && { cert: cert + ca, key }) };
}

/** Takes the response of the PKI engine, or only its `data`. */
function pemOfJson(text: string): string {
  const parsed = JSON.parse(text) as Readonly<Record<string, unknown>>;
  const data = (parsed["data"] ?? parsed) as typeof parsed;
  const texts = ["certificate", "private_key", "issuing_ca", "ca_chain"].flatMap((name) => data[name]);
  return texts.filter((each) => typeof each === "string").join("\n");
}

/** A bundle is secret if it has a private key, or an escape of JSON that could spell one. */
function unlessKey(bundle: string): string | undefined {
  return /PRIVATE|private_key|\\u/.test(bundle) ? undefined : bundle;
}
