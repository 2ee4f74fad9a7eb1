/** `sys/bridge/open`, `close` and `policy`. They exist only in the root namespace, and reach the mounts of all. */
import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import {
  type FieldSchemas,
  type Fields,
  invalid,
  type LogicalResponse,
  parseDuration,
  publicAddress,
  readPemField,
  refused,
} from "@strongroom/logical";
import {
  BRIDGE,
  isOpen,
  type OldServerRule,
  type OldServerSettings,
  oldServerAddress,
} from "@strongroom/logical/bridge";
import { toHex } from "@strongroom/runtime";
import {
  type BridgedMount,
  type Context,
  type Services,
  searchMounts,
  syncMounts,
  withSlash,
  workOf,
} from "./bridged-mounts.ts";
import { checkOldServer, TOKEN_RULES } from "./old-server-check.ts";

const MAX_OPEN_MS = 366 * 86_400_000;

const PLACES = {
  mounts: {
    type: "comma-string-slice",
    description: "Mounts such as auth/approle/ or transit/. A namespace stands for its mounts with imported objects.",
  },
  namespace: { type: "string", description: "The namespace that was imported into. Paths begin in it.", default: "" },
} as const satisfies FieldSchemas;

type Places = Pick<Fields<typeof PLACES>, "get">;

/** `there` is the mount's path in the old server's namespace. */
type Selected = BridgedMount & { readonly there: string };

const POLICY_FIELDS = {
  ...PLACES,
  remote_namespace: { type: "string", description: "The namespace that was imported from.", default: "" },
} as const satisfies FieldSchemas;

type PolicyFields = Pick<Fields<typeof POLICY_FIELDS>, "get">;

const OPEN_FIELDS = {
  ...POLICY_FIELDS,
  address: { type: "string", secret: publicAddress, description: "The https address of the old server.", default: "" },
  ca_cert: {
    type: "string",
    isCa: true,
    size: "large",
    pem: ["certificate"],
    description: "The old server's CA in PEM.",
    default: "",
  },
  token: { type: "string", secret: true, description: "The bridge's token at the old server.", default: "" },
  until: {
    type: "string",
    meaning: "time",
    description: "When the bridge closes: a duration, a date or a time of RFC 3339.",
    default: "",
  },
} as const satisfies FieldSchemas;

const ENDPOINT = { access: "sudo", run: "effect" } as const;

export function bridgeOpenPaths(services: Services): readonly SystemPath[] {
  return [
    defineSystemPath({
      ...ENDPOINT,
      pattern: "bridge/open",
      effect: "setting",
      fields: OPEN_FIELDS,
      operations: {
        update: {
          summary: "Open the bridge for mounts, or replace its settings there.",
          handler: (context, fields) => open(services, context, fields),
        },
      },
      synopsis: "Open the bridge to the server that mounts were imported from.",
      description: "Passwords, secret IDs and ciphertexts that did not move are then checked or decrypted there.",
    }),
    defineSystemPath({
      ...ENDPOINT,
      pattern: "bridge/close",
      effect: "lock",
      fields: PLACES,
      operations: {
        update: {
          summary: "Close the bridge for mounts, or for all.",
          async handler(context, fields) {
            const { mounts, sealed } = await search(services, context, fields);
            const closed: string[] = [];
            for (const mount of mounts) {
              const hadBridge = await workOf(services, context, mount).write((storage) => {
                if (BRIDGE.read(storage) === undefined) return false;
                storage.delete(BRIDGE.path);
                return true;
              });
              if (hadBridge) closed.push(mount.path);
            }
            return { kind: "data", data: { closed, sealed } };
          },
        },
      },
      synopsis: "Close the bridge, and erase its token.",
      description: "Credentials that were learned keep working. The others no longer do.",
    }),
    defineSystemPath({
      ...ENDPOINT,
      pattern: "bridge/policy",
      effect: "none",
      fields: POLICY_FIELDS,
      operations: {
        update: {
          summary: "Return the policy that the bridge's token needs at the old server.",
          async handler(context, fields) {
            const mounts = [...(await selected(services, context, fields))];
            const namespace = remoteNamespaceOf(fields);
            for (const mount of (await searchMounts(services, context)).mounts) {
              const work = workOf(services, context, mount);
              const bridge = await work.read((storage) => BRIDGE.read(storage));
              if (bridge?.namespace === namespace && isOpen(bridge, work.nowMs()))
                mounts.push({ ...mount, there: bridge.mount });
            }
            const rules = (await rulesOf(services, context, mounts)).map(
              ({ path, capability }) => `path ${JSON.stringify(path)} { capabilities = ["${capability}"] }\n`,
            );
            return { kind: "data", data: { policy: rules.join("") } };
          },
        },
      },
      synopsis: "The policy of the bridge's token.",
      description: "It also covers the mounts whose bridge is open already, so that one token serves all.",
    }),
  ];
}

async function open(
  services: Services,
  context: Context,
  fields: Fields<typeof OPEN_FIELDS>,
): Promise<LogicalResponse> {
  const { store, entropy } = services.dependencies;
  const { signal } = context.request;
  const settings = settingsOf(fields);
  const nowMs = Math.floor(store.logTimeMs());
  const untilMs = untilMsOf(fields.get("until"), nowMs);
  const mounts = await selected(services, context, fields);
  const needs = { rules: await rulesOf(services, context, mounts), seconds: (untilMs - nowMs) / 1000 };
  const { clusterId, warnings } = await checkOldServer(settings, needs, signal);
  const state = { id: toHex(entropy.bytes(8)), untilMs, attemptedMs: nowMs, syncedMs: 0, problems: [] };
  for (const mount of mounts) {
    const source = `${clusterId}/${settings.namespace}${mount.there}`;
    const bridge = { ...settings, ...state, mount: mount.there, source };
    await workOf(services, context, mount).write((storage) => BRIDGE.write(storage, bridge));
  }
  const problems = await syncMounts(services, context, mounts);
  return { kind: "data", data: { problems }, ...(warnings.length > 0 && { warnings }) };
}

/**
 * Returns the mounts and the sealed namespaces at the given places, or all without any. Throws `LogicalError` for a name that
 * is neither a mount that can have a bridge, nor a namespace.
 */
async function search(services: Services, context: Context, fields: Places) {
  const { mounts, namespaces, sealed } = await searchMounts(services, context, withSlash(fields.get("namespace")));
  const names = (fields.get("mounts") ?? []).map(withSlash);
  const root = namespaces[0]?.path ?? "";
  const known = new Set([...mounts.map(({ path }) => path), ...namespaces.map(({ path }) => path.slice(root.length))]);
  const unknown = names.find((name) => !known.has(name));
  if (unknown !== undefined)
    throw refused(`${unknown} is no mount of userpass, AppRole or transit, and no unsealed namespace`);
  const isNamed = (path: string): boolean => names.length === 0 || names.some((name) => path.startsWith(name));
  return { names, mounts: mounts.filter(({ path }) => isNamed(path)), sealed: sealed.filter(isNamed) };
}

/** Returns the named mounts, and those of the named namespaces that have imported objects. */
async function selected(services: Services, context: Context, fields: PolicyFields): Promise<readonly Selected[]> {
  const { names, mounts: named } = await search(services, context, fields);
  if (names.length === 0) throw invalid("missing mounts");
  const namespace = remoteNamespaceOf(fields);
  const mounts: Selected[] = [];
  for (const mount of named) {
    const [bridge, objects] = await workOf(services, context, mount).read(
      async (storage) => [BRIDGE.read(storage), await mount.hooks.imported(storage)] as const,
    );
    // A mount may have moved since the import. Any writer can set `imported_from`, so that chooses only among its own paths.
    const last = bridge?.namespace === namespace ? bridge.mount : mount.path;
    const sources = new Set(objects.map(({ source }) => source.slice(source.indexOf("/") + 1)));
    const there = [last, mount.path, ...mount.formerPaths].find((path) => sources.has(namespace + path)) ?? last;
    if (names.includes(mount.path) || objects.length > 0) mounts.push({ ...mount, there });
  }
  if (mounts.length === 0) throw refused("no mount there has imported users, roles or reserved keys: import first");
  return mounts;
}

async function rulesOf(
  services: Services,
  context: Context,
  mounts: readonly Selected[],
): Promise<readonly OldServerRule[]> {
  const rules = [...TOKEN_RULES];
  for (const mount of mounts) {
    rules.push(...(await workOf(services, context, mount).read((storage) => mount.hooks.rules(storage, mount.there))));
  }
  return [...new Map(rules.map((rule) => [rule.path, rule])).values()];
}

function remoteNamespaceOf(fields: PolicyFields): string {
  return withSlash(fields.get("remote_namespace")).replace(/^root\/$/, "");
}

function untilMsOf(text: string, nowMs: number): number {
  const isDate = /^\d{4}-\d\d-\d\d(?:T[\d:.]{5,18}(?:Z|[+-]\d\d:\d\d))?$/.test(text);
  const untilMs = isDate ? Date.parse(text) : nowMs + (parseDuration(text) ?? 0) * 1000;
  if (untilMs > nowMs && untilMs <= nowMs + MAX_OPEN_MS) return untilMs;
  throw invalid("until must lie within the next year: give a duration such as 30d, a date, or a time of RFC 3339");
}

function settingsOf(fields: Fields<typeof OPEN_FIELDS>): OldServerSettings {
  const address = oldServerAddress(fields.get("address"));
  const [token, caCertificate] = [fields.get("token").trim(), fields.get("ca_cert")];
  if (!/^[\x21-\x7e]+$/.test(token)) throw invalid("token must be a token of the old server");
  if (caCertificate !== "" && readPemField("ca_cert", caCertificate, ["certificate"]).length === 0) {
    throw invalid("ca_cert has no certificate in PEM");
  }
  return { address, caCertificate, token, namespace: remoteNamespaceOf(fields) };
}
