/** What the host and a starting plugin tell each other: variables in one direction, and one line in the other. */
import { X509Certificate } from "node:crypto";
import { dirname, normalize } from "node:path";
import type { PluginEntry, PluginType } from "@strongroom/logical";
import { orUndefined } from "@strongroom/runtime";

/** A plugin refuses to start without the variable of its kind. It is no secret. */
const BACKEND = { cookie: { VAULT_BACKEND_PLUGIN: "6669da05-b1c8-4f49-97d9-c8e5bed98e20" }, versions: ["5"] };
const DATABASE = { cookie: { VAULT_DATABASE_PLUGIN: "926a0820-aea2-be28-51d6-83cdf00e8edb" }, versions: ["5", "6"] };

const PROTOCOLS = { secret: BACKEND, auth: BACKEND, database: DATABASE } as const satisfies Record<PluginType, unknown>;

/** The release of Vault whose host this one resembles. Some plugins choose their features by it. */
export const VAULT_VERSION = "2.0.1";

interface Surroundings {
  /** The private folder for the sockets. */
  readonly folder: string;
  /** The host's certificate in PEM. */
  readonly certificate: string;
}

export interface Handshake {
  readonly socket: string;
  /** The plugin's certificate in PEM. */
  readonly certificate: string;
}

/** Returns the whole environment of a plugin. The catalog's variables cannot replace those of the protocol. */
export function environmentOf(plugin: PluginEntry, { folder, certificate }: Surroundings): Record<string, string> {
  const { cookie, versions } = PROTOCOLS[plugin.type];
  return {
    PATH: "/usr/local/bin:/usr/bin:/bin",
    HOME: folder,
    TMPDIR: folder,
    ...Object.fromEntries(variablesOf(plugin)),
    ...cookie,
    PLUGIN_PROTOCOL_VERSIONS: versions.join(","),
    PLUGIN_CLIENT_CERT: certificate,
    PLUGIN_UNIX_SOCKET_DIR: folder,
    PLUGIN_MULTIPLEX_GRPC: "",
    VAULT_PLUGIN_AUTOMTLS_ENABLED: "true",
    VAULT_VERSION,
  };
}

export function variablesOf({ env }: PluginEntry): readonly (readonly [name: string, value: string])[] {
  return env.map((variable) => {
    const [name = "", ...value] = variable.split("=");
    return [name, value.join("=")];
  });
}

/** Whether a line of standard output is meant as the handshake. A plugin may print others before it. */
export function isHandshake(line: string): boolean {
  return /^\d+\|\d+\|/.test(line);
}

/** Parses `1|VERSION|unix|SOCKET|grpc|CERTIFICATE`. Throws an `Error` that says what is wrong. */
export function parseHandshake(line: string, { type, folder }: { type: PluginType; folder: string }): Handshake {
  const [core, version = "", network, socket = "", protocol, encoded = ""] = line.trim().split("|");
  const { versions } = PROTOCOLS[type];
  if (core !== "1" || protocol !== "grpc" || !versions.includes(version)) {
    throw new Error(
      `it speaks version ${version.slice(0, 8)} of the protocol, and the server speaks ${versions.join(" and ")} over gRPC. ` +
        "Build it with a current SDK",
    );
  }
  if (network !== "unix" || dirname(normalize(socket)) !== folder) {
    throw new Error("it listens outside its private folder. Build it with a current SDK");
  }
  const certificate = orUndefined(() => new X509Certificate(Buffer.from(encoded, "base64")).toString());
  if (certificate === undefined)
    throw new Error("it offers no certificate for mutual TLS. Build it with a current SDK");
  return { socket, certificate };
}
