/** The flags and questions about one node: its addresses, and how it is unsealed. */
import { existsSync, readFileSync } from "node:fs";
import { isIP } from "node:net";
import { networkInterfaces } from "node:os";
import { join, resolve } from "node:path";
import { isNodeName, NODE_NAME_RULE } from "@strongroom/cluster";
import { formatHostPort, type HostPort, isWildcardHost } from "@strongroom/cluster/node";
import { asError } from "@strongroom/runtime";
import { KEY_SERVICE_KINDS } from "@strongroom/seal";
import type { ConfiguredNode } from "@strongroom/server/configured-node";
import { LocalError } from "../errors.ts";
import type { FlagValues } from "../input/flags.ts";
import { answerOf } from "../input/question.ts";
import type { Terminal } from "../input/terminal.ts";
import type { NodeChoices, SealChoice } from "./node-config.ts";

export const NODE_FLAGS = {
  address: {
    kind: "string",
    value: "HOST[:PORT]",
    help: "Name or IP address at which clients and the other nodes reach this machine. The API has PORT, by default 8200; the cluster and gRPC have the next two.",
  },
  listen: {
    kind: "string",
    value: "HOST[:PORT]",
    help: "Where the node listens, which differs from -address behind NAT.",
    default: "all interfaces",
  },
  name: { kind: "string", value: "NAME", help: "Name of the node.", default: "its address" },
  "cluster-name": {
    kind: "string",
    value: "NAME",
    help: "Name of a new cluster, which custodians see before they give a share.",
  },
  "tls-alt-name": {
    kind: "list",
    value: "HOST",
    help: "Further name in the node's certificate, such as a load balancer's. Nodes that join get those of the first. May be given more than once.",
  },
  unseal: {
    kind: "string",
    value: "WAY",
    help: "How restarts unseal: custodians, or the type of a key service, such as awskms.",
    default: "custodians",
  },
  "seal-option": {
    kind: "list",
    value: "KEY=VALUE",
    help: "Setting of the key service. Give a secret as KEY=@FILE, or as KEY=- to be prompted. May be given more than once.",
  },
} as const;

export type NodeFlags = FlagValues<typeof NODE_FLAGS> & { readonly yes: boolean };

/** The flags of a run that changes nothing: each answer is that of the earlier run. */
export const NO_NODE_FLAGS: NodeFlags = {
  address: undefined,
  listen: undefined,
  name: undefined,
  "cluster-name": undefined,
  "tls-alt-name": [],
  unseal: undefined,
  "seal-option": [],
  yes: true,
};

export interface NodeDefaults {
  readonly configFolder: string;
  /** The node that an earlier run has configured. */
  readonly earlier: ConfiguredNode | undefined;
  /** The earlier node has data, so it keeps its name at another address. */
  readonly hasData: boolean;
  /** Set if the cluster exists: this machine's address on the way to a member, the cluster's seal, and its names. */
  readonly cluster?: {
    readonly localHost?: string;
    readonly seal: SealChoice | undefined;
    readonly altNames?: readonly string[];
  };
}

const CUSTODIANS = "custodians";
const DEFAULT_PORT = 8200;
const FILE = "file://";

/** Names the flags of `NODE_FLAGS` that were given. */
export function givenNodeFlags(flags: NodeFlags): readonly string[] {
  const names = Object.keys(NODE_FLAGS) as (keyof typeof NODE_FLAGS)[];
  return names.filter((name) => (flags[name]?.length ?? 0) > 0).map((name) => `-${name}`);
}

/**
 * Takes each answer from its flag, an earlier run, the terminal or its default. A run that has left no data may have failed
 * for one of its answers, so those are only defaults. Throws `LocalError`.
 */
export async function askNodeChoices(
  terminal: Terminal,
  flags: NodeFlags,
  defaults: NodeDefaults,
): Promise<NodeChoices> {
  const { earlier, hasData, cluster } = defaults;
  const own = ownAddresses();
  const text = await answerOf(terminal, {
    given: flags.address ?? (hasData ? earlier?.apiAddress : undefined),
    question: `Name or IP address at which the other machines reach this one${own.length > 1 ? ` (it has ${own.join(", ")})` : ""}`,
    fallback: earlier?.apiAddress ?? cluster?.localHost ?? (own.length === 1 ? own.join() : ""),
    asks: !flags.yes,
  });
  if (text === "")
    throw new LocalError(`Give this machine's address with -address. It has: ${own.join(", ") || "none"}.`);
  const address = parseAddress("-address", text, DEFAULT_PORT);
  if (isWildcardHost(address.host))
    throw new LocalError(
      "-address names all interfaces, but clients and other nodes need one address to connect to. To listen on all of them, use -listen.",
    );
  const before = earlier !== undefined && sameAddress(address, earlier) ? earlier : undefined;
  const name = (flags.name ?? (hasData ? earlier : before)?.name ?? nameFor(address)).toLowerCase();
  if (!isNodeName(name)) throw new LocalError(`Invalid -name: ${NODE_NAME_RULE}.`);
  const altNames = flags["tls-alt-name"].map((each) => parseAddress("-tls-alt-name", each, DEFAULT_PORT).host);
  const keptNames = hasData || altNames.length === 0 ? (earlier?.altNames ?? []) : [];
  const listen =
    flags.listen === undefined
      ? (before?.listen ?? listenFor(address))
      : parseAddress("-listen", flags.listen, address.port);
  return {
    name,
    clusterName: flags["cluster-name"] ?? earlier?.clusterName,
    address,
    listen,
    altNames: [...new Set([...keptNames, ...altNames, ...(cluster?.altNames ?? [])])],
    ...(await askSeal(terminal, flags, defaults)),
  };
}

/** Returns the settings without the secrets that stand in a configuration itself. Those become `-`, so a joining node asks. */
export function publicSeal({ type, settings }: SealChoice): SealChoice {
  const sources = KEY_SERVICE_KINDS.get(type)?.settings;
  const shown = Object.entries(settings).map(([key, value]) => [
    key,
    sources?.[key]?.secret && !isReference(value) ? "-" : value,
  ]);
  return { type, settings: Object.fromEntries(shown) as Record<string, string> };
}

async function askSeal(
  terminal: Terminal,
  flags: NodeFlags,
  { earlier, hasData, cluster, configFolder }: NodeDefaults,
): Promise<Pick<NodeChoices, "seal" | "secrets">> {
  const types = [...KEY_SERVICE_KINDS.keys()].join(", ");
  const known = (cluster ?? (earlier && { seal: earlier.keyService }))?.seal?.type ?? CUSTODIANS;
  const type = await answerOf(terminal, {
    given: flags.unseal ?? (cluster !== undefined || (hasData && earlier !== undefined) ? known : undefined),
    question: `How do restarts unseal? By ${CUSTODIANS}, or by a key service (${types})`,
    fallback: known,
    asks: !flags.yes,
  });
  if (cluster !== undefined && type !== known)
    throw new LocalError(`The cluster is unsealed by ${known}, so leave out -unseal.`);
  const secrets = new Map<string, Uint8Array>();
  if (type === CUSTODIANS) {
    if (flags["seal-option"].length > 0)
      throw new LocalError("-seal-option needs a key service: name it with -unseal.");
    return { seal: undefined, secrets };
  }
  const sources = KEY_SERVICE_KINDS.get(type)?.settings;
  if (sources === undefined) throw new LocalError(`Invalid -unseal: give ${CUSTODIANS}, or one of ${types}.`);
  const inherited = [cluster?.seal, earlier?.keyService].flatMap((seal) =>
    seal?.type === type ? Object.entries(seal.settings) : [],
  );
  const isMissingHere = (value: string): boolean => value.startsWith(FILE) && !existsSync(value.slice(FILE.length));
  const values = new Map(
    inherited.map(([key, value]) => [key, sources[key]?.secret && isMissingHere(value) ? "-" : value]),
  );
  const take = (option: string): void => {
    const [, key = "", value = ""] = /^([^=]*)=(.*)$/s.exec(option) ?? [];
    // The message repeats nothing of the option, which may be a secret.
    if (!Object.hasOwn(sources, key))
      throw new LocalError(`Give a setting of ${type} as KEY=VALUE. Its keys are ${Object.keys(sources).join(", ")}.`);
    if (sources[key]?.secret && value !== "-" && !value.startsWith("@") && !isReference(value))
      throw new LocalError(
        `${key} is a secret, which other users could see in an argument. Give ${key}=@FILE, or ${key}=- to be prompted.`,
      );
    // The server starts in another directory than this command.
    if (value.startsWith(FILE)) values.set(key, `${FILE}${resolve(value.slice(FILE.length))}`);
    else values.set(key, sources[key]?.file && value !== "" && !isReference(value) ? resolve(value) : value);
  };
  flags["seal-option"].forEach(take);
  const ask = flags.yes ? undefined : terminal.ask;
  const asksMore = values.size === 0 || (!hasData && earlier !== undefined && flags["seal-option"].length === 0);
  for (const [key, { required, secret, description }] of Object.entries(sources)) {
    if (!required || values.has(key)) continue;
    const value = secret ? "-" : (await ask?.(`${key}. ${description} `))?.trim();
    if (!value) throw new LocalError(`The key service ${type} needs -seal-option ${key}=VALUE.`);
    values.set(key, value);
  }
  if (asksMore && ask !== undefined) {
    const shown = publicSeal({ type, settings: Object.fromEntries(values) }).settings;
    for (const key of Object.keys(sources)) terminal.error(`  ${key}${shown[key] ? `=${shown[key]}` : ""}\n`);
  }
  while (asksMore && ask !== undefined) {
    const option = (await ask("Set one of these as KEY=VALUE, or KEY=- for a secret [none]: "))?.trim();
    if (!option) break;
    take(option);
  }
  for (const [key, value] of values) {
    if (!sources[key]?.secret || isReference(value)) continue;
    const file = join(configFolder, `seal-${key}`);
    secrets.set(file, await secretOf(terminal, key, value));
    values.set(key, `${FILE}${file}`);
  }
  return { seal: { type, settings: Object.fromEntries([...values].sort(([a], [b]) => a.localeCompare(b))) }, secrets };
}

async function secretOf(terminal: Terminal, key: string, value: string): Promise<Uint8Array> {
  if (value.startsWith("@")) {
    try {
      return readFileSync(value.slice(1));
    } catch (cause) {
      throw new LocalError(`Cannot read the file for ${key}: ${asError(cause).message.replace(/, .*/s, "")}`, {
        cause,
      });
    }
  }
  const typed = await terminal.promptHidden(`${key} of the key service (will be hidden): `);
  if (typed === "") throw new LocalError(`The key service needs ${key}: type it, or give -seal-option ${key}=@FILE.`);
  return Buffer.from(typed);
}

function isReference(value: string): boolean {
  return /^(?:file|env):\/\//.test(value);
}

/** Returns the host in one spelling: in lower case, without brackets or a final dot. */
function parseAddress(flag: string, text: string, defaultPort: number): HostPort {
  const bare = text.replace(/^https:\/\//i, "").replace(/\/$/, "");
  // A scheme without a default port keeps every port.
  const url = URL.parse(`tcp://${isIP(bare) === 6 ? `[${bare}]` : bare}`);
  const host = url?.hostname.toLowerCase().replaceAll(/^\[|\]$|\.$/g, "") ?? "";
  const port = Number(url?.port || defaultPort);
  const isPlain =
    /^[\w.:[\]-]+$/.test(bare) && URL.parse(`https://${formatHostPort({ host, port })}`)?.hostname.includes(host);
  if (!isPlain || !/^[\w:]/.test(host) || port < 1 || port > 65_533)
    throw new LocalError(
      `Invalid ${flag} ${JSON.stringify(text)}: give a host name or an IP address, and optionally a port up to 65533.`,
    );
  return { host, port };
}

function sameAddress(address: HostPort, { apiAddress }: ConfiguredNode): boolean {
  return apiAddress === `https://${formatHostPort(address)}`;
}

/** Machines may share a host name, but not an address. */
function nameFor({ host, port }: HostPort): string {
  const suffix = port === DEFAULT_PORT ? "" : `-${port}`;
  return `${host.replaceAll(":", "-").replace(/^-+/, "").slice(0, 56)}${suffix}`;
}

function listenFor({ host, port }: HostPort): HostPort {
  if (/^(?:127\.[\d.]+|::1)$/.test(host)) return { host, port };
  return { host: host === "localhost" ? "127.0.0.1" : "", port };
}

function ownAddresses(): readonly string[] {
  const all = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  return all.filter(({ family, internal }) => family === "IPv4" && !internal).map(({ address }) => address);
}
