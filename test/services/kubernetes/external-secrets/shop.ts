/** What the tests of the controller share: a control plane, three nodes, PostgreSQL, and the tenants shop and bank. */
import type { LocalCluster } from "@strongroom/cli";
import {
  ControllerProcess,
  ControlPlane,
  installController,
  type KubeSecret,
  Tenant,
  trustCluster,
  type Vault,
  vaultOf,
} from "@strongroom/kubernetes/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { afterAll, expect } from "vitest";
import { mountDatabase } from "../../../long/chaos/database-users.ts";
import { threeNodes } from "../../three-nodes.ts";

export const POLICY = `
path "secret/*" { capabilities = ["read", "list"] }
path "secret/data/private/*" { capabilities = ["deny"] }
path "old/*" { capabilities = ["read", "list"] }
path "database/*" { capabilities = ["read"] }
path "sys/leases/revoke" { capabilities = ["update"] }
path "sys/tools/random" { capabilities = ["update"] }
path "+/issue/web" { capabilities = ["update"] }`;
const FLAGS = ["-overlap=500ms", "-log-level=debug"];
/** A value that must appear nowhere but in Secrets. */
export const HIDDEN = "hidden value";
export const APP = { user: "ann", password: HIDDEN };

export let postgres: Postgres;
export let cluster: LocalCluster;
export let plane: ControlPlane;
export let vault: Vault;
export let kubeconfig: string;
/** The replica that was started last. */
export let controller: ControllerProcess;
export let shop: Tenant;
export let bank: Tenant;

/** Call at the top of the test file. The variables above are set before its first test. */
export function openShop(): void {
  postgres = new Postgres();
  const starting = ControlPlane.start({ controllers: ["garbagecollector"] });
  // The garbage collector looks for new kinds when it starts, and then only every 30 s.
  const installing = starting.then(installController);
  threeNodes(async (up) => {
    [cluster, vault, plane, kubeconfig] = [up, vaultOf(up), await starting, await installing];
    await Promise.all([
      trustCluster(vault, plane, POLICY),
      mountDatabase({ cluster, postgres }),
      put("app", APP),
      startController(),
    ]);
    [shop, bank] = await Promise.all([Tenant.create(plane, vault, "shop"), Tenant.create(plane, vault, "bank")]);
  });
  afterAll(async () => {
    await controller?.stop();
    await (await starting).stop();
  });
}

export async function startController(...flags: string[]): Promise<void> {
  controller = await ControllerProcess.start(kubeconfig, [...FLAGS, ...flags]);
}

export const put = (path: string, data: object) => vault.write(`secret/data/${path}`, { data });
export const soon = <T>(read: () => Promise<T>): ReturnType<typeof expect.poll<T>> =>
  expect.poll(read, { interval: 40, timeout: 40_000 });
export const extract = (key: string) => ({ dataFrom: [{ extract: { key } }] });
export const key = (secretKey: string, remoteRef: object) => ({ secretKey, remoteRef });
export const addStore = (tenant: Tenant, name: string, provider: object, spec: object = {}, kind = "SecretStore") =>
  tenant.add(kind, name, { spec: { ...spec, provider: { vault: { ...tenant.provider, ...provider } } } });
export const metadataOf = async (name: string): Promise<KubeSecret["metadata"] | undefined> =>
  (await shop.get<KubeSecret>("Secret", name))?.metadata;
export const users = async () => (await postgres.users()).filter((name) => String(name).startsWith("v-"));

/** Adds an ExternalSecret to the shop, and returns its data once it is ready. */
export async function synced(name: string, spec: object, metadata?: object): Promise<Record<string, string>> {
  await shop.addExternalSecret(name, spec, metadata);
  await soon(() => shop.ready(name)).toMatch(/^True/);
  return (await shop.data(name)) ?? {};
}

/** Resolves when the controller has handled a change that was made after all earlier ones. */
export async function caughtUp(): Promise<void> {
  const mark = crypto.randomUUID();
  await put("mark", { mark });
  if ((await shop.get("ExternalSecret", "mark")) === undefined) await shop.addExternalSecret("mark", extract("mark"));
  await soon(() => shop.data("mark")).toEqual({ mark });
}

/** Adds a store of another provider. An ExternalSecret that the controller saw before its store would get a condition. */
export async function addForeignStore(tenant: Tenant, name: string): Promise<void> {
  await tenant.add("SecretStore", name, { spec: { provider: { aws: { service: "SecretsManager" } } } });
  // One watch reports all stores in their order.
  await addStore(tenant, "later", { server: "none" });
  await soon(() => tenant.ready("later", "SecretStore")).toMatch(/^False/);
  await tenant.delete("SecretStore", "later");
}
