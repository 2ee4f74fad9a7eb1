/** Objects in memory behind the client of the API server, for tests of the decisions that the controller makes itself. */
import { EventEmitter, on } from "node:events";
import { isDeepStrictEqual } from "node:util";
import { type ApiCall, isRecord, KubernetesError } from "@strongroom/cloud/kubernetes";
import { KubeApi, type Selection, type WatchEvent } from "../cluster/kube-api.ts";
import type { KubeObject, Metadata, Resource } from "../cluster/objects.ts";

/** Returns an unsigned token of a service account. */
export function tokenOf(namespace: string, account: string, serial = 0): string {
  const claims = { sub: `system:serviceaccount:${namespace}:${account}`, jti: serial };
  return `e30.${Buffer.from(JSON.stringify(claims)).toString("base64url")}.`;
}

/** Returns an object with the members that the API server would add. */
export function objectOf<More extends object>(
  kind: string,
  metadata: Partial<Metadata> & Pick<Metadata, "name">,
  more?: More,
): KubeObject & More {
  const uid = `${metadata.namespace}/${metadata.name}`;
  return { apiVersion: "v1", kind, metadata: { uid, resourceVersion: "1", ...metadata }, ...(more as More) };
}

/** Its own account is `controller` in the namespace `strongroom`. It has no schemas and no garbage collector. */
export class MemoryApi extends KubeApi {
  objects: KubeObject[];
  /** Every change so far. That at index i has the version i + 2. */
  readonly changes: WatchEvent<KubeObject>[] = [];
  /** The plurals of the kinds that the account may not use. */
  forbidden: readonly string[] = [];
  /** The time of creation that new objects get. */
  now: () => number = () => 0;
  readonly #emitter = new EventEmitter().setMaxListeners(0);

  constructor(objects: readonly KubeObject[] = []) {
    const server = { host: "", caCert: "", token: tokenOf("strongroom", "controller") };
    super({ namespace: "strongroom", server: async () => server, forget: () => {} });
    this.objects = [...objects];
  }

  override async call<Answer>({ method, path, query, body }: ApiCall): Promise<Answer> {
    const rest = path.slice(path[0] === "api" ? 2 : 3);
    const isNamespaced = rest[0] === "namespaces" && rest.length > 2;
    const [namespace, plural = "", name, subresource] = isNamespaced ? rest.slice(1) : [undefined, ...rest];
    if (this.forbidden.includes(plural)) throw new KubernetesError(403, "forbidden");
    if (plural === "selfsubjectaccessreviews") {
      const { resource } = (body as { spec: { resourceAttributes: { resource: string } } }).spec.resourceAttributes;
      return { status: { allowed: !this.forbidden.includes(resource) } } as Answer;
    }
    if (subresource === "token") return { status: { token: tokenOf(namespace ?? "", name ?? "", 1) } } as Answer;
    const labelSelector = query?.["labelSelector"];
    const items = this.objects.filter((object) => isSelected(object, plural, { namespace, labelSelector }));
    const resourceVersion = `${this.changes.length + 1}`;
    if (method === "GET" && name === undefined) return { items, metadata: { resourceVersion } } as Answer;
    const sent = JSON.parse(JSON.stringify(body ?? {})) as Partial<KubeObject>;
    const wanted = name ?? sent.metadata?.name ?? `generated-${resourceVersion}`;
    const found = items.find(({ metadata }) => metadata.name === wanted);
    if ((found === undefined) !== (method === "POST")) throw new KubernetesError(found ? 409 : 404, "refused");
    if (method === "GET") return found as Answer;
    const expected = sent.metadata?.resourceVersion;
    if (found && expected && expected !== found.metadata.resourceVersion) throw new KubernetesError(409, "changed");
    const place = { name: wanted, ...(namespace !== undefined && { namespace }) };
    const whole = method === "PATCH" ? merged(found, sent) : sent;
    const deleted = { metadata: { deletionTimestamp: "now" } };
    const given = (method === "DELETE" ? merged(found, deleted) : whole) as Partial<KubeObject>;
    const kind = plural.charAt(0).toUpperCase() + plural.slice(1, -1);
    const metadata = { ...place, ...given.metadata } as Metadata;
    return this.#store(found, { apiVersion: "v1", kind, ...given, metadata }) as Answer;
  }

  override async *watch<Item>(
    { plural }: Resource,
    { resourceVersion, ...selection }: Selection & { readonly resourceVersion: string },
    stop: AbortSignal,
  ): AsyncGenerator<WatchEvent<Item>> {
    const ticks = on(this.#emitter, "change", { signal: stop });
    for (let next = Number(resourceVersion) - 1; ; await ticks.next()) {
      for (const { type, object } of this.changes.slice(next)) {
        next++;
        if (!isSelected(object, plural, { namespace: selection.namespace })) continue;
        yield { type: isSelected(object, plural, selection) ? type : "DELETED", object: object as Item };
      }
    }
  }

  #store(old: KubeObject | undefined, given: KubeObject): KubeObject {
    const resourceVersion = `${this.changes.length + 2}`;
    const {
      uid = `uid-${resourceVersion}`,
      generation = 0,
      creationTimestamp = new Date(this.now()).toISOString(),
    } = old?.metadata ?? {};
    const isEdited = old === undefined || !isDeepStrictEqual(Reflect.get(old, "spec"), Reflect.get(given, "spec"));
    const metadata = { ...given.metadata, uid, creationTimestamp, generation: generation + Number(isEdited) };
    const unchanged = { ...given, metadata: { ...metadata, resourceVersion: old?.metadata.resourceVersion } };
    if (old !== undefined && isDeepStrictEqual(old, unchanged)) return old;
    const object = { ...given, metadata: { ...metadata, resourceVersion } };
    const isGone = metadata.deletionTimestamp !== undefined && !metadata.finalizers?.length;
    this.objects = [...this.objects.filter((each) => each !== old), ...(isGone ? [] : [object])];
    this.changes.push({ type: isGone ? "DELETED" : old ? "MODIFIED" : "ADDED", object });
    this.#emitter.emit("change");
    return object;
  }
}

/** A selector has the form `LABEL=VALUE`. */
function isSelected({ kind, metadata }: KubeObject, plural: string, { namespace, labelSelector }: Selection): boolean {
  const [label = "", value] = labelSelector?.split("=") ?? [];
  const isThere = `${kind.toLowerCase()}s` === plural && (namespace === undefined || metadata.namespace === namespace);
  return isThere && metadata.labels?.[label] === value;
}

/** Applies a merge patch. */
function merged(target: unknown, patch: unknown): unknown {
  if (!isRecord(patch)) return patch;
  const result = { ...(isRecord(target) ? target : {}) };
  for (const [name, value] of Object.entries(patch)) result[name] = merged(result[name], value);
  return Object.fromEntries(Object.entries(result).filter(([, value]) => value !== null));
}
