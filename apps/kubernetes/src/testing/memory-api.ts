/** Objects in memory behind the client of the API server, for tests of the decisions that the controller makes itself. */
import { once } from "node:events";
import { type ApiCall, KubernetesError } from "@strongroom/cloud/kubernetes";
import { KubeApi, type WatchEvent } from "../cluster/kube-api.ts";
import type { KubeObject, Metadata } from "../cluster/objects.ts";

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

/** Its own account is `controller` in the namespace `strongroom`. It checks no version, and its watches are silent. */
export class MemoryApi extends KubeApi {
  objects: KubeObject[];

  constructor(objects: readonly KubeObject[] = []) {
    const server = { host: "", caCert: "", token: tokenOf("strongroom", "controller") };
    super({ namespace: "strongroom", server: async () => server, forget: () => {} });
    this.objects = [...objects];
  }

  override async call<Answer>({ method, path, body }: ApiCall): Promise<Answer> {
    const rest = path.slice(path[0] === "api" ? 2 : 3);
    const isNamespaced = rest[0] === "namespaces" && rest.length > 2;
    const [namespace, plural, name, subresource] = isNamespaced ? rest.slice(1) : [undefined, ...rest];
    if (subresource === "token") return { status: { token: tokenOf(namespace ?? "", name ?? "", 1) } } as Answer;
    const items = this.objects.filter(
      ({ kind, metadata }) =>
        `${kind.toLowerCase()}s` === plural && (namespace === undefined || metadata.namespace === namespace),
    );
    if (method === "GET" && name === undefined) return { items, metadata: { resourceVersion: "1" } } as Answer;
    const sent = body as KubeObject;
    const found = items.find(({ metadata }) => metadata.name === (name ?? sent.metadata.name));
    if ((found === undefined) !== (method === "POST")) throw new KubernetesError(found ? 409 : 404, "refused");
    if (method === "GET") return found as Answer;
    this.objects = this.objects.filter((each) => each !== found);
    if (method === "DELETE") return {} as Answer;
    const { kind, metadata, ...more } = sent;
    this.objects.push(objectOf(kind, { ...metadata, ...(namespace !== undefined && { namespace }) }, more));
    return this.objects.at(-1) as Answer;
  }

  override async *watch<Item>(_kind: unknown, _from: unknown, stop: AbortSignal): AsyncGenerator<WatchEvent<Item>> {
    await once(stop, "abort");
    yield* [];
  }
}
