/** Reads kubeconfig files as kubectl does: tokens, client certificates and credential plugins. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { isatty } from "node:tty";
import { type ApiServer, isRecord, isTextList } from "@strongroom/cloud/kubernetes";
import { parseObject } from "@strongroom/network/provider";
import { decodeTextLoosely } from "@strongroom/runtime";
import { SetupError } from "./errors.ts";

export interface Credentials {
  readonly server: ApiServer;
  /** In milliseconds since 1970, if a plugin has issued the credentials. */
  readonly expiresAtMs?: number;
}

export interface ClusterAccess {
  readonly namespace: string;
  /** Reads the files of the credentials again, or runs their plugin. */
  readonly load: () => Promise<Credentials>;
}

type Fields = Readonly<Record<string, unknown>>;
type Environment = Readonly<Record<string, string | undefined>>;

/** A cluster, user or context. Its relative paths begin at the folder of its file. */
interface Entry {
  readonly fields: Fields;
  readonly folder: string;
}

const UNSUPPORTED = ["auth-provider", "username", "password", "as", "as-uid", "as-groups"];
/** A person may need as long for a device code. */
const PLUGIN_TIMEOUT_MS = 900_000;
const PLUGIN_OUTPUT_MAX = 1024 * 1024;

/** Merges the files, of which the first to define a name wins. Missing ones are skipped. `otherwise` serves if they choose no context. Throws `SetupError`. */
export async function readKubeconfig(
  paths: readonly string[],
  options: { readonly context?: string | undefined; readonly environment: Environment },
  otherwise?: () => Promise<ClusterAccess>,
): Promise<ClusterAccess> {
  const files = (await Promise.all(paths.map(readConfig))).filter((file) => file !== undefined);
  if (otherwise && files.every((file) => text(file, "current-context") === "")) return otherwise();
  if (files.length === 0) {
    throw new SetupError(`no kubeconfig at ${paths.join(" or ")}: run in a pod, or set KUBECONFIG or -kubeconfig`);
  }
  const find = (kind: "context" | "cluster" | "user", name: string): Entry => {
    for (const { fields, folder } of files) {
      const found = recordsOf(fields[`${kind}s`]).find((entry) => entry["name"] === name)?.[kind];
      if (isRecord(found)) return { fields: found, folder };
    }
    throw new SetupError(`the kubeconfig has no ${kind} "${name}"`);
  };
  const current = options.context ?? files.map((file) => text(file, "current-context")).find((name) => name !== "");
  if (current === undefined) throw new SetupError("the kubeconfig has no current-context: give -context");
  const context = find("context", current);
  const cluster = find("cluster", text(context, "cluster"));
  const user = text(context, "user") === "" ? { fields: {}, folder: "" } : find("user", text(context, "user"));
  const refused = UNSUPPORTED.find((name) => cluster.fields[name] || user.fields[name]);
  if (refused !== undefined) throw new SetupError(`"${refused}" in the kubeconfig is not supported`);
  if (text(cluster, "server") === "") throw new SetupError("the cluster in the kubeconfig has no server");
  return {
    namespace: text(context, "namespace") || "default",
    load: () => credentialsOf({ cluster, user }, options.environment),
  };
}

async function readConfig(path: string): Promise<Entry | undefined> {
  const source = await readFile(path)
    .then(decodeTextLoosely)
    .catch((cause: NodeJS.ErrnoException) => {
      if (cause.code === "ENOENT") return undefined;
      throw new SetupError(`cannot read the kubeconfig ${path} (${cause.code})`, { cause });
    });
  if (source === undefined) return undefined;
  const { default: yaml } = await import("yaml");
  const document = yaml.parseDocument(source);
  const fields: unknown = document.errors.length > 0 ? undefined : (document.toJS() ?? {});
  // The parser's message would quote the file, which has credentials.
  if (!isRecord(fields)) throw new SetupError(`the kubeconfig ${path} is not valid YAML`);
  return { fields, folder: dirname(resolve(path)) };
}

async function credentialsOf(
  { cluster, user }: { readonly cluster: Entry; readonly user: Entry },
  environment: Environment,
): Promise<Credentials> {
  const caCert = await pem(cluster, "certificate-authority");
  const { exec } = user.fields;
  const about = {
    server: text(cluster, "server"),
    "certificate-authority-data": Buffer.from(caCert).toString("base64"),
  };
  const issued = isRecord(exec) ? await runPlugin({ ...user, fields: exec }, { about, environment }) : undefined;
  const fromPlugin = (name: string): string => (issued === undefined ? "" : text(issued, name));
  const server: ApiServer = {
    host: about.server,
    caCert,
    proxy: proxyOf(cluster),
    token: fromPlugin("token") || (await fileOf(user, "tokenFile")).trim() || text(user, "token"),
    tls: {
      cert: fromPlugin("clientCertificateData") || (await pem(user, "client-certificate")),
      key: fromPlugin("clientKeyData") || (await pem(user, "client-key")),
      serverName: text(cluster, "tls-server-name"),
      insecure: cluster.fields["insecure-skip-tls-verify"] === true,
    },
  };
  if (issued === undefined) return { server };
  return { server, expiresAtMs: Date.parse(fromPlugin("expirationTimestamp")) || Number.POSITIVE_INFINITY };
}

function proxyOf(cluster: Entry): URL | undefined {
  if (text(cluster, "proxy-url") === "") return undefined;
  const proxy = URL.parse(text(cluster, "proxy-url"));
  if (proxy?.protocol === "http:" || proxy?.protocol === "https:") return proxy;
  if (proxy?.protocol !== "socks5:" || text(cluster, "server").startsWith("http:"))
    throw new SetupError("proxy-url in the kubeconfig must be an http or https URL, or socks5 for a server with TLS");
  proxy.port ||= "1080";
  return proxy;
}

/** Returns the `status` of the plugin's ExecCredential. Only its standard output is secret, so it prompts and complains itself. */
async function runPlugin(
  plugin: Entry,
  { about, environment }: { readonly about: object; readonly environment: Environment },
): Promise<Entry> {
  const command = text(plugin, "command");
  const { apiVersion, args, env, provideClusterInfo, interactiveMode } = plugin.fields;
  const interactive = interactiveMode !== "Never" && isatty(0);
  if (interactiveMode === "Always" && !interactive)
    throw new SetupError(`the credential plugin ${command} needs a terminal as standard input`);
  const spec = { interactive, ...(provideClusterInfo === true && { cluster: about }) };
  const variables = {
    ...environment,
    ...Object.fromEntries(recordsOf(env).map(({ name, value }) => [String(name), String(value)])),
    KUBERNETES_EXEC_INFO: JSON.stringify({ apiVersion, kind: "ExecCredential", spec }),
  };
  const child = spawn(command.includes("/") ? resolve(plugin.folder, command) : command, isTextList(args) ? args : [], {
    env: variables,
    signal: AbortSignal.timeout(PLUGIN_TIMEOUT_MS),
    stdio: [interactive ? "inherit" : "ignore", "pipe", "inherit"],
  });
  let output = Buffer.alloc(0);
  child.stdout.on("data", (chunk: Buffer) => {
    if (output.length > PLUGIN_OUTPUT_MAX) child.stdout.destroy();
    else output = Buffer.concat([output, chunk]);
  });
  const [code, signal] = await once(child, "close").catch((cause: NodeJS.ErrnoException) => {
    const fault = child.killed ? "has timed out" : `cannot be started (${cause.code})\n${text(plugin, "installHint")}`;
    throw new SetupError(`the credential plugin ${command} ${fault}`.trim());
  });
  const { status } = parseObject(output);
  if (code === 0 && isRecord(status)) return { fields: status, folder: "" };
  throw new SetupError(`the credential plugin ${command} gave no credentials (${signal ?? `exit code ${code}`})`);
}

async function pem(entry: Entry, name: string): Promise<string> {
  return Buffer.from(text(entry, `${name}-data`), "base64").toString() || fileOf(entry, name);
}

async function fileOf(entry: Entry, name: string): Promise<string> {
  if (text(entry, name) === "") return "";
  const path = resolve(entry.folder, text(entry, name));
  return readFile(path)
    .then(decodeTextLoosely)
    .catch((cause: unknown) => {
      throw new SetupError(`cannot read ${path}, the kubeconfig's ${name}`, { cause });
    });
}

function text({ fields }: Entry, name: string): string {
  const value = fields[name];
  return typeof value === "string" ? value : "";
}

function recordsOf(list: unknown): readonly Fields[] {
  return Array.isArray(list) ? list.filter(isRecord) : [];
}
