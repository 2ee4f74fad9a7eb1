/** The configuration that `setup` writes. Its first line has a checksum of the rest, which tells an edited file from its own. */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { formatHostPort, type HostPort } from "@strongroom/cluster/node";
import type { Layout } from "./layout.ts";
import { LAUNCHER } from "./node-process.ts";

export interface SealChoice {
  readonly type: string;
  readonly settings: Readonly<Record<string, string>>;
}

export interface NodeChoices {
  readonly name: string;
  readonly clusterName: string | undefined;
  /** The API's address for others. The cluster's port and that of gRPC are the next two. */
  readonly address: HostPort;
  readonly listen: HostPort;
  readonly altNames: readonly string[];
  /** Undefined if custodians unseal the node. */
  readonly seal: SealChoice | undefined;
  /** The contents of the files that the seal's settings name, by path. */
  readonly secrets: ReadonlyMap<string, Uint8Array>;
}

/** `packaged` is the Debian package's file, unchanged. `written` is any that a person wrote or edited. */
export type ConfigOrigin = "none" | "packaged" | "setup" | "written";

export const CONFIG_FILE = "strongroom.hcl";
/** Makes an empty node wait for its join token, so that it never becomes a cluster of its own. */
export const JOIN_CONFIG_FILE = "setup-join.hcl";

export function originOfConfig({ config }: Layout): ConfigOrigin {
  const names = existsSync(config) ? readdirSync(config) : [];
  const files = names.filter((name) => /\.(?:hcl|json)$/.test(name) && name !== JOIN_CONFIG_FILE);
  if (files.length === 0) return "none";
  if (files.length > 1 || files[0] !== CONFIG_FILE) return "written";
  const text = readFileSync(join(config, CONFIG_FILE), "utf8");
  if (text === withChecksum(text.slice(text.indexOf("\n") + 1))) return "setup";
  return text === packagedFile(CONFIG_FILE) ? "packaged" : "written";
}

export function configText(
  { name, clusterName, address, listen, altNames, seal }: NodeChoices,
  { data, plugins }: Layout,
): string {
  const at = ({ host, port }: HostPort, offset: number): string => formatHostPort({ host, port: port + offset });
  return withChecksum(
    [
      assignments({ api_addr: `https://${at(address, 0)}`, cluster_addr: at(address, 1), cluster_name: clusterName }),
      "# Serves the web console at /ui/, and the manual at /ui/docs/.\nui = true\n",
      `# The programs of plugins.\n${assignments({ plugin_directory: plugins })}`,
      block('storage "raft"', { path: data, node_id: name }),
      block('listener "tcp"', {
        address: at(listen, 0),
        cluster_address: at(listen, 1),
        tls_alt_names: altNames.length === 0 ? undefined : altNames,
      }),
      block('grpc_listener "tcp"', { address: at(listen, 2) }),
      ...(seal === undefined ? [] : [block(`seal "${seal.type}"`, seal.settings)]),
    ].join("\n"),
  );
}

/** Returns a file of `packaging/debian` in this installation. The container image has none. */
export function packagedFile(name: string): string | undefined {
  const path = installedPath(join("packaging/debian", name));
  return path && readFileSync(path, "utf8");
}

/** Finds a file by its path from the top of this installation. */
export function installedPath(name: string): string | undefined {
  for (let folder = dirname(LAUNCHER); folder !== dirname(folder); folder = dirname(folder)) {
    const path = join(folder, name);
    if (existsSync(path)) return path;
  }
  return undefined;
}

type Values = Readonly<Record<string, string | readonly string[] | undefined>>;

export function assignments(values: Values, indent = ""): string {
  const entries = Object.entries(values).filter(([, value]) => value !== undefined);
  const width = Math.max(...entries.map(([key]) => key.length));
  // HCL reads quotes after "${" differently, so the brace is written as an escape.
  const quoted = (value: unknown): string => JSON.stringify(value).replaceAll("{", String.raw`\u007b`);
  return entries.map(([key, value]) => `${indent}${key.padEnd(width)} = ${quoted(value)}\n`).join("");
}

function block(head: string, values: Values): string {
  return `${head} {\n${assignments(values, "  ")}}\n`;
}

function withChecksum(body: string): string {
  const checksum = createHash("sha256").update(body).digest("hex").slice(0, 16);
  return `# Written by "strongroom setup" (${checksum}). You can edit it; that command then leaves it alone.\n${body}`;
}
