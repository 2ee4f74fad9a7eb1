/** Names what clients depend on and no storage holds: the source's listeners, and the identity of its machine. */
import type { PacedApi } from "../paced-api.ts";
import type { ImportRun } from "./import-run.ts";
import { configurationOf } from "./inherited.ts";
import { mountPathOf } from "./inventory.ts";
import type { Item } from "./kind.ts";
import { AUTH_MOUNTS } from "./system-kinds.ts";

type Setting = boolean | number | string | readonly string[];

/** The settings of a listener that decide which address and which certificate count as the client's. */
const CLIENT_SETTINGS = [
  "x_forwarded_for_authorized_addrs",
  "x_forwarded_for_hop_skips",
  "x_forwarded_for_client_cert_header",
  "proxy_protocol_behavior",
  "proxy_protocol_authorized_addrs",
  "tls_require_and_verify_client_cert",
];

/** The path of a mount's settings, and the member that names a credential of its own, by the type of the mount. */
const CLOUD_CREDENTIALS: Readonly<Record<string, readonly [path: string, member: string]>> = {
  aws: ["config/root", "access_key"],
  azure: ["config", "client_id"],
  "auth/aws": ["config/client", "access_key"],
  "auth/azure": ["config", "client_id"],
};

/** Returns the checklist for the operator, in sentences. It names no secret. */
export async function outsideStorage({ source, target, from }: ImportRun): Promise<readonly string[]> {
  const mounts = [...from.items.values()].filter(({ kind, selected }) => selected && kind.stage === "mount");
  const typeOf = ({ kind, body }: Item): string => (kind === AUTH_MOUNTS ? "auth/" : "") + String(body["type"]);
  const named = (test: (mount: Item) => boolean, sentence: string): readonly string[] => {
    const paths = mounts.filter(test).map(mountPathOf);
    return paths.length === 0 ? [] : [`${sentence}: ${paths.join(", ")}`];
  };
  const mayUseMachine = (mount: Item): boolean => {
    const [path, member] = CLOUD_CREDENTIALS[typeOf(mount)] ?? [];
    // No read shows whether these have a credential.
    if (member === undefined) return ["gcp", "auth/gcp", "kubernetes"].includes(typeOf(mount));
    return !from.items.get(mountPathOf(mount) + path)?.body[member];
  };
  return [
    ...(await listenerDifferences(source, target)),
    ...named(
      (mount) => typeOf(mount) === "auth/kubernetes",
      "Kubernetes' reviewer needs get on serviceaccounts, or renewals fail",
    ),
    ...named(mayUseMachine, "Give the nodes the old server's cloud identity, unless these have credentials"),
    "The listeners need a certificate for the name that clients use",
    "Databases, directories and firewalls must admit the addresses of the nodes",
  ];
}

/** Compares the nodes that answer. */
async function listenerDifferences(source: PacedApi, target: PacedApi): Promise<readonly string[]> {
  const [there, here] = [await listenersOf(source), await listenersOf(target)];
  if (there === undefined || here === undefined)
    return ["Compare the proxies that the listeners trust: a token may not read sys/config/state/sanitized"];
  const missing = there.filter((settings) => settings !== "" && !here.includes(settings));
  return [...new Set(missing)].map((settings) => `No listener here has the source's ${settings}`);
}

/** Returns one text for each listener, which is the same for the same settings. */
async function listenersOf(api: PacedApi): Promise<readonly string[] | undefined> {
  const listeners = (await configurationOf(api))?.["listeners"];
  if (!Array.isArray(listeners)) return undefined;
  return (listeners as readonly { readonly config?: Readonly<Record<string, Setting>> }[]).map(({ config = {} }) =>
    CLIENT_SETTINGS.flatMap((name) => {
      // Vault shows a setting as its file has it, where a list may be a text with commas.
      const values = String(config[name] ?? "")
        .toLowerCase()
        .split(",");
      const value = values
        .map((each) => each.trim())
        .sort()
        .join();
      return ["", "0", "false"].includes(value) ? [] : `${name}=${value}`;
    }).join(" "),
  );
}
