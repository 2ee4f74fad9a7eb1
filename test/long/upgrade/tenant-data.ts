/** Two namespaces with the rows that migrations convert. One has a seal of its own, and stays sealed. */
import { present } from "@strongroom/runtime";
import { eventually } from "@strongroom/runtime/testing";
import { storeRotatingKeys } from "./engine-data.ts";
import { storeIdentityData } from "./identity-data.ts";
import { storeOneShare } from "./sharing-data.ts";
import { Writer } from "./writer.ts";

const SHARES_VERSION = 10;
const NOTES = "sys/policies/acl/notes";
const notesWith = (capabilities: string) => ({ policy: `path "team/plain/note" { capabilities = [${capabilities}] }` });

export async function storeTenantData(writer: Writer, clusterVersion: number): Promise<void> {
  await writer.call("sys/namespaces/shop", {});
  await writer.store([["sys/quotas/rate-limit/shop", { path: "shop/", rate: 10_000 }]]);
  const shop = await fill(new Writer(writer.cluster, "shop/"), clusterVersion);
  for (const list of ["lasting", "once", "nextDay"] as const) writer.expect(list, ...shop.answers[list]);

  const seal = 'seal "shamir" {\nshares = 1\nthreshold = 1\n}';
  const { key_shares } = (await writer.call("sys/namespaces/bank", { seal })).data;
  const key = present((key_shares as readonly string[])[0], "the namespace has a share");
  const unseal = { path: "sys/namespaces/bank/unseal", body: { key } };
  await writer.call(unseal.path, unseal.body);
  await eventually(() => writer.call("bank/sys/mounts"));
  const bank = await fill(new Writer(writer.cluster, "bank/"), clusterVersion);
  await writer.call("sys/namespaces/bank/seal", {});

  const read = { path: "bank/team/plain/app" };
  writer.keep("sys/namespaces/shop");
  writer.expect("lasting", { path: "sys/namespaces/bank/seal-status", returns: { data: { sealed: true } } });
  writer.expect("once", unseal, { ...read, waits: true }, ...bank.answers.lasting, ...bank.answers.once);
  writer.expect("nextDay", unseal, { ...read, waits: true }, ...bank.answers.nextDay);
}

async function fill(tenant: Writer, clusterVersion: number): Promise<Writer> {
  await tenant.call("sys/mounts/transit", { type: "transit" });
  await tenant.store([
    ["sys/mounts/team/plain", { type: "kv" }],
    ["team/plain/app", { password: tenant.namespace }],
  ]);
  await storeRotatingKeys(tenant);
  await storeIdentityData(tenant);
  if (clusterVersion >= SHARES_VERSION) await storeOneShare(tenant);

  // An upgrade run sends each request to another node, which must follow the policy whichever release it runs.
  const writable = { path: NOTES, body: notesWith('"create", "update"') };
  await tenant.call(writable.path, writable.body);
  const token = (await tenant.call("auth/token/create", { policies: ["notes"] })).auth.client_token;
  const note = { path: "team/plain/note", body: { text: "any" }, token };
  tenant.expect("lasting", note, { path: NOTES, body: notesWith('"read"') }, { ...note, status: 403 }, writable);
  await tenant.record();
  return tenant;
}
