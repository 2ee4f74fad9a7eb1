/** The settings of a connection, under the names of Vault's API. */
import { X509Certificate } from "node:crypto";
import { createSecureContext, type SecureVersion } from "node:tls";
import {
  addressWarnings,
  checkChoice,
  commaSeparated,
  invalidField,
  type PublicPart,
  publicAddress,
  publicPem,
  type SettingsOf,
} from "@strongroom/logical";
import { type ClientTls, clientIdentity } from "@strongroom/network/tls";
import { orUndefined } from "@strongroom/runtime";
import { plainPem, usablePem } from "@strongroom/x509/pem";

export const DEREFERENCING: Readonly<Record<string, "never" | "find" | "search" | "always">> = {
  never: "never",
  finding: "find",
  searching: "search",
  always: "always",
};

const TLS_VERSIONS: Readonly<Record<string, SecureVersion>> = {
  tls10: "TLSv1",
  tls11: "TLSv1.1",
  tls12: "TLSv1.2",
  tls13: "TLSv1.3",
};

export const CONNECTION_FIELDS = {
  url: {
    type: "string",
    secret: publicAddress as PublicPart,
    meaning: (text: string): readonly string[] => commaSeparated(text.toLowerCase()),
    default: "ldap://127.0.0.1",
    description: "Servers to try in order, separated by commas.",
  },
  starttls: {
    type: "bool",
    default: false,
    description: "Upgrade ldap:// connections to TLS. A certificate turns it on.",
  },
  insecure_tls: { type: "bool", default: false, description: "Accept any certificate of the server." },
  certificate: {
    type: "string",
    isCa: true,
    size: "large",
    pem: ["certificate"],
    default: "",
    description: "CA certificates in PEM; by default the system's.",
  },
  client_tls_cert: {
    type: "string",
    secret: publicPem as PublicPart,
    size: "large",
    pem: ["certificate", "private key"],
    default: "",
    description: "The client certificate in PEM.",
  },
  client_tls_key: {
    type: "string",
    secret: true,
    shownBy: "client_tls_cert",
    size: "medium",
    pem: ["certificate", "private key"],
    default: "",
    description: "The key of the client certificate in PEM.",
  },
  tls_min_version: {
    type: "string",
    choices: Object.keys(TLS_VERSIONS) as readonly string[],
    default: "tls12",
    description: "The oldest TLS version: tls10, tls11, tls12 or tls13.",
  },
  tls_max_version: {
    type: "string",
    choices: Object.keys(TLS_VERSIONS) as readonly string[],
    default: "tls13",
    description: "The newest TLS version: tls10, tls11, tls12 or tls13.",
  },
  connection_timeout: { type: "duration", default: 30, description: "Timeout for connecting to one server." },
  request_timeout: { type: "duration", default: 90, description: "Timeout for the operations on one connection." },
  dereference_aliases: {
    type: "string",
    choices: Object.keys(DEREFERENCING) as readonly string[],
    default: "never",
    description: "When a search follows aliases: never, finding, searching or always.",
  },
  max_page_size: { type: "int", default: 0, description: "Entries in a page of search results (0: no paging)." },
} as const;

export type ConnectionSettings = SettingsOf<typeof CONNECTION_FIELDS>;

export interface Server {
  /** Scheme, host and port, for messages. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** True for ldaps://. */
  readonly secure: boolean;
}

/** Returns the warnings about a connection. Throws `LogicalError` for settings that are refused. Contacts no server. */
export function checkConnection(settings: ConnectionSettings): readonly string[] {
  const { certificate, client_tls_cert: cert, client_tls_key: key } = settings;
  for (const name of ["dereference_aliases", "tls_min_version", "tls_max_version"] as const)
    checkChoice(settings, name, CONNECTION_FIELDS[name].choices);
  if (settings.tls_max_version < settings.tls_min_version) {
    throw invalidField("tls_max_version is older than tls_min_version");
  }
  if ((cert === "") !== (key === "")) throw invalidField("both client_tls_cert and client_tls_key must be set");
  if (
    certificate !== "" &&
    !orUndefined(() => new X509Certificate(plainPem(usablePem(certificate, ["certificate"]))))
  ) {
    throw invalidField("certificate must be a certificate in PEM");
  }
  if (cert !== "" && !orUndefined(() => createSecureContext(clientIdentity(cert, key)))) {
    throw invalidField("client_tls_cert and client_tls_key must be a certificate and its key in PEM");
  }
  return addressWarnings(settings.url, () => serversOf(settings));
}

/** Returns the configured servers, at least one. Throws `LogicalError` for an invalid address. */
export function serversOf(settings: ConnectionSettings): readonly Server[] {
  return settings.url.split(",").map((text) => {
    const url = URL.parse(text.trim());
    if (url === null || !/^ldaps?:$/.test(url.protocol) || url.hostname === "" || url.username + url.password !== "") {
      throw invalidField("url must be ldap://HOST[:PORT] or ldaps://HOST[:PORT], or several separated by commas");
    }
    const secure = url.protocol === "ldaps:";
    const port = Number(url.port || (secure ? 636 : 389));
    return { name: `${url.protocol}//${url.host}`, host: url.hostname.replace(/^\[|\]$/g, ""), port, secure };
  });
}

export function tlsOf(settings: ConnectionSettings): ClientTls {
  return {
    ca: settings.certificate,
    cert: settings.client_tls_cert,
    key: settings.client_tls_key,
    insecure: settings.insecure_tls,
    minVersion: TLS_VERSIONS[settings.tls_min_version],
    maxVersion: TLS_VERSIONS[settings.tls_max_version],
  };
}
