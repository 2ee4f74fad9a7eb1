/** The objects that a takeover concerns, as they were read from a cluster or from manifests. */
import { isRecord } from "@strongroom/cloud/kubernetes";
import { type KubeObject, keyOf, type ObjectName } from "../cluster/objects.ts";

export const EXTERNAL_SECRETS_GROUPS: readonly string[] = ["external-secrets.io", "generators.external-secrets.io"];

/** An object with any members. One from a manifest has its file in `source`. */
export interface Item extends KubeObject {
  readonly spec?: unknown;
  readonly source?: string;
}

export class Inventory {
  readonly isCluster: boolean;
  /** Says what could not be read, and why. */
  readonly gaps: string[] = [];
  readonly #byKind = new Map<string, Map<string, Item>>();
  readonly #complete = new Set<string>();

  constructor(origin: "cluster" | "manifests") {
    this.isCluster = origin === "cluster";
  }

  add(item: Item): void {
    this.#byKind.getOrInsertComputed(item.kind, () => new Map()).set(keyOf(item.metadata), item);
  }

  get<Found = Item>(kind: string, name: ObjectName): Found | undefined {
    return this.#byKind.get(kind)?.get(keyOf(name)) as Found | undefined;
  }

  of<Found = Item>(kind: string): Found[] {
    return [...(this.#byKind.get(kind)?.values() ?? [])] as Found[];
  }

  all(): Item[] {
    return [...this.#byKind.keys()].flatMap((kind) => this.of(kind));
  }

  /** Notes that every object of a kind was read. */
  complete(kind: string): void {
    this.#complete.add(kind);
  }

  /** True if an object of this kind that is not in the inventory does not exist. */
  hasAll(kind: string): boolean {
    return this.#complete.has(kind);
  }
}

export function groupOf({ apiVersion }: Pick<KubeObject, "apiVersion">): string {
  return apiVersion.includes("/") ? (apiVersion.split("/")[0] ?? "") : "";
}

/** True for the custom kinds of external-secrets, Sealed Secrets and the CSI driver that people write. */
export function isCustomKind(resource: Pick<KubeObject, "apiVersion" | "kind">): boolean {
  const [group, { kind }] = [groupOf(resource), resource];
  if (EXTERNAL_SECRETS_GROUPS.includes(group)) return kind !== "GeneratorState";
  return ["bitnami.com/SealedSecret", "secrets-store.csi.x-k8s.io/SecretProviderClass"].includes(`${group}/${kind}`);
}

/** Returns the member at a path of data that has not been checked. */
export function memberAt(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce((outer, name) => (isRecord(outer) && Object.hasOwn(outer, name) ? outer[name] : undefined), value);
}
