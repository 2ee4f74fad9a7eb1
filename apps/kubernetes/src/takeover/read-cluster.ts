/** Lists the objects of a cluster that a takeover concerns. It sends only GET requests. */
import { asError } from "@strongroom/runtime";
import { statusOf } from "../cluster/errors.ts";
import type { KubeApi, Selection } from "../cluster/kube-api.ts";
import { NAMESPACES, type Resource, SECRETS } from "../cluster/objects.ts";
import { SOURCE_KINDS } from "../external-secrets/catalog.ts";
import { EXTERNAL_SECRETS_GROUPS, Inventory, type Item, isCustomKind } from "./inventory.ts";
import { asksForAgent, POD_KINDS } from "./pods.ts";

interface Listing extends Selection {
  readonly resource: Resource;
  readonly keeps?: (item: Item) => boolean;
}

interface Groups {
  readonly groups: readonly {
    readonly name: string;
    readonly versions: readonly { readonly groupVersion: string }[];
  }[];
}

interface Kinds {
  readonly resources: readonly { readonly name: string; readonly kind: string; readonly namespaced: boolean }[];
}

const LOOKED_UP = ["ExternalSecret", "SealedSecret", ...SOURCE_KINDS];
const GROUPS = [...EXTERNAL_SECRETS_GROUPS, "bitnami.com", "secrets-store.csi.x-k8s.io"];

/**
 * Reads all namespaces, or one of them and the objects of the whole cluster. A kind that the API server refuses to list
 * becomes a gap of the inventory. Throws if there is no answer.
 */
export async function readCluster(
  api: KubeApi,
  { namespace, withPods }: { readonly namespace: string | undefined; readonly withPods: boolean },
): Promise<Inventory> {
  const inventory = new Inventory("cluster");
  const listings: Listing[] = [
    { resource: SECRETS, namespace },
    { resource: NAMESPACES, metadataOnly: true },
    ...(await customListings(api, namespace)),
    ...(withPods ? POD_KINDS : []).map((resource) => ({ resource, namespace, keeps: asksForAgent })),
  ];
  // Kinds without a definition have no objects.
  for (const kind of LOOKED_UP) {
    if (!listings.some(({ resource }) => resource.kind === kind)) inventory.complete(kind);
  }
  await Promise.all(listings.map((listing) => list(api, listing, inventory)));
  return inventory;
}

async function list(api: KubeApi, listing: Listing, inventory: Inventory): Promise<void> {
  const { resource, keeps = () => true, ...selection } = listing;
  const { apiVersion, kind, plural } = resource;
  try {
    for await (const { items } of api.pages<Item>(resource, selection)) {
      for (const item of items.map((one) => ({ ...one, apiVersion, kind })).filter(keeps)) inventory.add(lean(item));
    }
    inventory.complete(kind);
  } catch (error) {
    if (statusOf(error) === undefined || statusOf(error) === 401) throw error;
    inventory.gaps.push(`cannot list ${plural}: ${asError(error).message}`);
  }
}

/** Asks the API server for the kinds, so that those that the controller does not know are listed too. */
async function customListings(api: KubeApi, namespace: string | undefined): Promise<Listing[]> {
  const { groups } = await api.call<Groups>({ method: "GET", path: ["apis"] });
  const versions = groups.filter(({ name }) => GROUPS.includes(name)).flatMap((group) => group.versions);
  const byKind = new Map<string, Listing>();
  // The preferred version of a group comes first.
  for (const { groupVersion: apiVersion } of versions) {
    const { resources } = await api.call<Kinds>({ method: "GET", path: ["apis", ...apiVersion.split("/")] });
    for (const { name: plural, kind, namespaced } of resources) {
      const resource = { apiVersion, kind, plural };
      if (plural.includes("/") || byKind.has(kind) || !isCustomKind(resource)) continue;
      byKind.set(kind, { resource, namespace: namespaced ? namespace : undefined });
    }
  }
  return [...byKind.values()];
}

/** Drops the data of Helm's records of releases, which can have a megabyte each. */
function lean(item: Item & { readonly type?: string }): Item {
  return item.type === "helm.sh/release.v1" ? Object.assign(item, { data: undefined }) : item;
}
