/** `strongroom kubernetes adopt`: copies Secrets into KV. It changes nothing in the cluster, and no value in KV. */
import { isDeepStrictEqual } from "node:util";
import { type Delivery, parseObject, replyOf } from "@strongroom/delivery";
import { asError, fromUtf8, trimAround } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import type { KubeApi } from "../cluster/kube-api.ts";
import { type KubeSecret, keyOf, SECRETS } from "../cluster/objects.ts";
import { conform } from "../cluster/schema.ts";
import { EXTERNAL_SECRETS, SECRET_STORES } from "../external-secrets/definitions.ts";
import { kvPath } from "../external-secrets/paths.ts";
import { providerOf } from "../external-secrets/provider.ts";
import type { StoreSpec } from "../external-secrets/specs.ts";
import { type Adoption, adoptionOf, type Placement } from "./adoption.ts";
import { allowsCreateOrMerge } from "./installed-definitions.ts";
import { type Inventory, memberAt } from "./inventory.ts";
import { managersIn } from "./managers.ts";
import { readCluster } from "./read-cluster.ts";

export interface AdoptOptions {
  /** `NAMESPACE/NAME`, or `NAMESPACE/` for all that nothing manages there. */
  readonly choices: readonly string[];
  /** Narrows the choices of whole namespaces. */
  readonly labelSelector?: string | undefined;
  /** The name of a SecretStore, or else of a ClusterSecretStore. */
  readonly store: string;
  /** A mount of KV version 2 with its trailing slash, a folder in it, and their namespace in Strongroom. */
  readonly kv: { readonly mount: string; readonly folder: string; readonly namespace: string | undefined };
  readonly isDryRun: boolean;
}

export type Adopted = { readonly secret: string } & (
  | { readonly outcome: "skipped" | "failed"; readonly reason: string }
  | {
      /** `present` was in KV already, and `missing` would be copied if this were no dry run. */
      readonly outcome: "copied" | "present" | "missing";
      readonly path: string;
      readonly externalSecret: object;
      readonly warnings: readonly string[];
    }
);

type Kv = Pick<Delivery, "call">;

/** Yields the result for each Secret. Throws `SetupError` for invalid choices, and if the cluster cannot be read. */
export async function* adopt(api: KubeApi, kv: Kv, options: AdoptOptions): AsyncGenerator<Adopted> {
  const choices = [...new Set(options.choices)].map(parseChoice);
  const policy = (await allowsCreateOrMerge(api)) ? "CreateOrMerge" : "Merge";
  for (const [namespace, ofNamespace] of Map.groupBy(choices, (choice) => choice.namespace)) {
    const inventory = await readCluster(api, { namespace, withPods: false });
    const unlisted = ["Secret", "ExternalSecret", "SealedSecret"].find((kind) => !inventory.hasAll(kind));
    if (unlisted !== undefined) throw new SetupError(inventory.gaps.join("; "));
    const named = ofNamespace.map(({ name }) => name).filter((name) => name !== "");
    const found = named.length < ofNamespace.length ? await namesIn(api, namespace, options.labelSelector) : undefined;
    if (found?.length === 0) yield { secret: `${namespace}/`, outcome: "failed", reason: "no Secret matches" };
    const managersOf = managersIn(inventory);
    for (const name of new Set([...named, ...(found ?? [])])) {
      const id = keyOf({ namespace, name });
      try {
        const secret = inventory.get<KubeSecret>("Secret", { namespace, name });
        if (secret === undefined) throw new SetupError("it does not exist");
        const { path, warnings, ...placement } = placementOf(secret, inventory, options);
        const adoption = adoptionOf(secret, { ...placement, policy });
        const obstacle = obstacleTo(secret, { adoption, inventory, managers: managersOf(secret) });
        if (obstacle !== undefined) {
          yield { secret: id, outcome: named.includes(name) ? "failed" : "skipped", reason: obstacle };
          continue;
        }
        if (policy === "Merge") warnings.push(ONLY_MERGE);
        const outcome = await store(kv, { path, data: adoption.data }, options);
        yield { secret: id, outcome, path, externalSecret: adoption.externalSecret, warnings };
      } catch (error) {
        yield { secret: id, outcome: "failed", reason: asError(error).message };
      }
    }
  }
}

const ONLY_MERGE =
  "the cluster's definition of ExternalSecret has no creationPolicy CreateOrMerge, so a deleted Secret is not created again";

function parseChoice(text: string): { readonly namespace: string; readonly name: string } {
  const [, namespace, name = ""] = /^([a-z0-9-]+)\/([a-z0-9.-]*)$/.exec(text) ?? [];
  if (namespace !== undefined) return { namespace, name };
  throw new SetupError(`"${text}" names no Secret: give NAMESPACE/NAME, or NAMESPACE/ for all of a namespace`);
}

async function namesIn(api: KubeApi, namespace: string, labelSelector: string | undefined): Promise<string[]> {
  const secrets = await api.list(SECRETS, { namespace, labelSelector, metadataOnly: true });
  return secrets.map(({ metadata }) => metadata.name);
}

/** Finds the key by which the store reads the secret's path. Throws `SetupError` if it cannot reach that path. */
function placementOf(
  { metadata: { namespace, name } }: KubeSecret,
  inventory: Inventory,
  { store: storeName, kv }: AdoptOptions,
): Omit<Placement, "policy"> & { readonly path: string; readonly warnings: string[] } {
  const below = trimAround(`${trimAround(kv.folder, "/")}/${namespace}/${name}`, "/");
  const path = `${kv.mount}data/${below}`;
  const own = inventory.get("SecretStore", { namespace, name: storeName });
  const found = own ?? inventory.get("ClusterSecretStore", { name: storeName });
  const store = { kind: found?.kind ?? "SecretStore", name: storeName };
  const apiVersion = found?.apiVersion ?? EXTERNAL_SECRETS.resource.apiVersion;
  const title = `the ${store.kind} "${storeName}"`;
  if (found === undefined) return { apiVersion, store, path, key: path, warnings: [`create ${title} in ${namespace}`] };
  if (!["vault", "openBao"].some((provider) => memberAt(found.spec, "provider", provider))) {
    throw new SetupError(`${title} has another provider than vault: name a store of Strongroom with -store`);
  }
  const provider = providerOf(conform<StoreSpec>(SECRET_STORES.spec, found.spec, `${title}: spec`));
  const isInNamespace = trimAround(provider.namespace ?? "", "/") === trimAround(kv.namespace ?? "", "/");
  const key = [below, path].find((one) => provider.version === "v2" && kvPath(provider, one, "data") === path);
  if (key !== undefined && isInNamespace) return { apiVersion, store, path, key, warnings: [] };
  throw new SetupError(`${title} cannot read ${path}: it has another path, version or namespace`);
}

/** An ExternalSecret from an earlier run is no obstacle. Applying ours would replace any other of the same name. */
function obstacleTo(
  secret: KubeSecret,
  { adoption, inventory, managers }: { adoption: Adoption; inventory: Inventory; managers: readonly string[] },
): string | undefined {
  const existing = inventory.get("ExternalSecret", secret.metadata);
  const keyIn = (object: unknown): unknown =>
    (memberAt(object, "spec", "dataFrom") as unknown[] | undefined)?.map((entry) => memberAt(entry, "extract", "key"));
  const isEarlier = existing !== undefined && isDeepStrictEqual(keyIn(existing), keyIn(adoption.externalSecret));
  const others = managers.filter((one) => !(isEarlier && one === `ExternalSecret/${secret.metadata.name}`));
  if (others.length > 0) return `it is managed by ${others.join(", ")}`;
  if (existing !== undefined && managers.length === 0) return "an ExternalSecret of the same name has another target";
  return Object.keys(secret.data ?? {}).length === 0 ? "it has no data" : undefined;
}

/** Creates the secret unless KV has a version of it, and then compares what KV returns. */
async function store(
  kv: Kv,
  { path, data }: { readonly path: string; readonly data: Adoption["data"] },
  { isDryRun }: AdoptOptions,
): Promise<"copied" | "present" | "missing"> {
  let stored = await read(kv, path);
  const isNew = stored === undefined;
  if (isNew && isDryRun) {
    if (await lacksCreate(kv, path)) throw new SetupError(`this token may not create ${path}`);
    return "missing";
  }
  if (isNew) {
    const failure = await kv
      .call({ method: "PUT", path, data: { data, options: { cas: 0 } } })
      .then(() => undefined, asError);
    // Another client may have been first, and a request without an answer may have taken effect.
    stored = await read(kv, path);
    if (stored === undefined && failure !== undefined) throw failure;
  }
  if (isDeepStrictEqual(stored, data)) return isNew ? "copied" : "present";
  const what = stored === null ? "a deleted version" : "other data";
  throw new SetupError(`${path} has ${what}, which stays as it is: choose another folder`);
}

/** False also if the token may not ask. */
async function lacksCreate(kv: Kv, path: string): Promise<boolean> {
  const reply = await kv
    .call({ method: "PUT", path: "sys/capabilities-self", data: { path } })
    .catch((error: unknown) => {
      if (replyOf(error)?.status !== 403) throw error;
    });
  const held = memberAt(reply, "data", "capabilities");
  return Array.isArray(held) && !held.includes("create") && !held.includes("root");
}

/** Returns undefined if the secret has no version, and null if its newest one is deleted. */
async function read(kv: Kv, path: string): Promise<unknown> {
  try {
    return memberAt(await kv.call({ method: "GET", path }), "data", "data");
  } catch (error) {
    const reply = replyOf(error);
    if (reply?.status !== 404) throw error;
    return memberAt(parseObject(fromUtf8(reply.body)), "data", "metadata") === undefined ? undefined : null;
  }
}
