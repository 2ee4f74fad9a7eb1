/** A namespace of the test cluster whose service account `app` may log in to Strongroom. */
import { readFileSync } from "node:fs";
import { SERVICE_PASSWORD } from "@strongroom/network/testing";
import type { WithStatus } from "../cluster/conditions.ts";
import type { KubeSecret, Resource } from "../cluster/objects.ts";
import { DEFINITIONS } from "../controller/definitions.ts";
import type { ControlPlane } from "./control-plane.ts";

/** The Strongroom of a test. */
export interface Vault {
  readonly address: string;
  readonly caCert: string;
  /** Sends a request with the root token. It must succeed. */
  readonly write: (path: string, body?: object, method?: "POST" | "DELETE") => Promise<Reply>;
}

type Reply = Readonly<Record<"data" | "auth", Readonly<Record<string, string>>>>;

/** The part of `LocalCluster` that is needed here. */
interface Nodes {
  readonly nodes: readonly { readonly apiAddress: string }[];
  readonly caCertificateFile: string;
  leader(): Promise<number>;
  request(
    node: number,
    request: { method: "POST" | "DELETE"; path: string; body: string },
  ): Promise<{ readonly status: number; readonly text: string }>;
}

/** Writes go to the leader, and stores name the last node, which at first follows. */
export function vaultOf(cluster: Nodes): Vault {
  return {
    address: cluster.nodes.at(-1)?.apiAddress ?? "",
    caCert: readFileSync(cluster.caCertificateFile, "utf8"),
    async write(path, body = {}, method = "POST") {
      const { status, text } = await cluster.request(await cluster.leader(), {
        method,
        path,
        body: JSON.stringify(body),
      });
      if (status >= 300) throw new Error(`${method} ${path}: ${status} ${text}`);
      return JSON.parse(text || "{}") as Reply;
    },
  };
}

/** Enables the kubernetes auth method, with a role `app` whose policy is `policy`. */
export async function trustCluster(vault: Vault, plane: ControlPlane, policy: string): Promise<void> {
  await vault.write("sys/policies/acl/app", { policy });
  await vault.write("sys/auth/kubernetes", { type: "kubernetes" });
  await vault.write("auth/kubernetes/config", {
    kubernetes_host: plane.url,
    kubernetes_ca_cert: plane.identity.cert,
    token_reviewer_jwt: SERVICE_PASSWORD,
    disable_local_ca_jwt: true,
  });
  const role = { bound_service_account_names: "app", bound_service_account_namespaces: "*", token_policies: "app" };
  await vault.write("auth/kubernetes/role/app", role);
}

export class Tenant {
  readonly namespace: string;
  /** The provider of the store `main`: KV version 2 at `secret/`, and a login with the account `app`. */
  readonly provider: Readonly<Record<string, unknown>>;
  readonly #plane: Pick<ControlPlane, "api">;

  private constructor(
    plane: Pick<ControlPlane, "api">,
    { address, caCert }: Pick<Vault, "address" | "caCert">,
    namespace: string,
  ) {
    this.#plane = plane;
    this.namespace = namespace;
    const auth = { kubernetes: { role: "app", serviceAccountRef: { name: "app" } } };
    this.provider = { server: address, caBundle: btoa(caCert), path: "secret", auth };
  }

  static async create(
    plane: Pick<ControlPlane, "api">,
    vault: Pick<Vault, "address" | "caCert">,
    namespace: string,
  ): Promise<Tenant> {
    const tenant = new Tenant(plane, vault, namespace);
    await tenant.add("Namespace", namespace);
    await tenant.add("ServiceAccount", "app");
    await tenant.add("SecretStore", "main", { spec: { provider: { vault: tenant.provider } } });
    return tenant;
  }

  async add(
    kind: string,
    name: string,
    { metadata, ...rest }: Readonly<Record<string, object | string>> = {},
  ): Promise<void> {
    const resource = resourceOf(kind);
    const body = { apiVersion: resource.apiVersion, kind, metadata: Object.assign({ name }, metadata), ...rest };
    await this.#plane.api.create(resource, { namespace: this.#target(kind, name).namespace }, body);
  }

  /** Adds an ExternalSecret, by default with the store `main`. */
  addExternalSecret(name: string, spec: object, metadata: object = {}): Promise<void> {
    return this.add("ExternalSecret", name, { metadata, spec: { secretStoreRef: { name: "main" }, ...spec } });
  }

  get<Item = WithStatus>(kind: string, name: string): Promise<Item | undefined> {
    return this.#plane.api.get<Item>(resourceOf(kind), this.#target(kind, name));
  }

  async list(kind: string): Promise<WithStatus[]> {
    const found: WithStatus[] = [];
    const pages = this.#plane.api.pages<WithStatus>(resourceOf(kind), { namespace: this.namespace });
    for await (const { items } of pages) found.push(...items);
    return found;
  }

  async patch(kind: string, name: string, patch: object): Promise<void> {
    await this.#plane.api.patch(resourceOf(kind), this.#target(kind, name), patch);
  }

  delete(kind: string, name: string): Promise<void> {
    return this.#plane.api.delete(resourceOf(kind), this.#target(kind, name));
  }

  /** Returns the decoded data of a Secret, with one character for each byte. */
  async data(name: string): Promise<Record<string, string> | undefined> {
    const secret = await this.get<KubeSecret>("Secret", name);
    return secret && Object.fromEntries(Object.entries(secret.data ?? {}).map(([key, value]) => [key, atob(value)]));
  }

  /** Returns `STATUS REASON: MESSAGE` of an object's condition, or "" if it has none. */
  async ready(name: string, kind = "ExternalSecret"): Promise<string> {
    const [condition] = (await this.get(kind, name))?.status?.conditions ?? [];
    return condition === undefined ? "" : `${condition.status} ${condition.reason}: ${condition.message}`;
  }

  #target(kind: string, name: string): { readonly namespace: string | undefined; readonly name: string } {
    return { namespace: kind === "Namespace" || kind.startsWith("Cluster") ? undefined : this.namespace, name };
  }
}

function resourceOf(kind: string): Resource {
  const custom = DEFINITIONS.find(({ resource }) => resource.kind === kind)?.resource;
  return custom ?? { apiVersion: kind === "Deployment" ? "apps/v1" : "v1", kind, plural: `${kind.toLowerCase()}s` };
}
