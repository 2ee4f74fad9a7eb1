/** Cluster version 9 and access: approvals, timed memberships, versions and expiry of policies, and ended batch tokens. */
import { partialDeepStrictEqual, rejects, strictEqual } from "node:assert";
import type { Api } from "./api.ts";
import type { StoredData } from "./stored-data.ts";

const reading = (name: string, more = ""): string =>
  `path "secret/data/${name}" {\ncapabilities = ["read"]\n${more}\n}`;
const GATE = 'control_group = { factor "two" { identity {\ngroup_names = ["security"]\napprovals = 2\n} } }';
const WRITES: readonly (readonly [string, object])[] = [
  ["secret/data/gated", { data: { password: "gated" } }],
  ["secret/data/prod", { data: { password: "prod" } }],
  ["sys/policies/acl/people", { policy: reading("gated") }],
  ["sys/policies/acl/people", { policy: reading("gated", GATE) }],
  ["sys/policies/acl/approver", { policy: 'path "sys/control-group/authorize" { capabilities = ["update"] }' }],
  ["sys/policies/acl/prod", { policy: reading("prod"), ttl: "24h" }],
  ["auth/token/roles/people", { allowed_policies: "people", allowed_entity_aliases: "*" }],
];

export async function storeAccessData({ send, call, readAll, hold }: Api): Promise<StoredData> {
  for (const [path, body] of WRITES) await call(0, path, body);
  const logIn = async (name: string, type = "service") =>
    (await call(0, "auth/token/create/people", { entity_alias: name, type })).auth;
  const [ann, bob, cy, dee] = [await logIn("ann"), await logIn("bob"), await logIn("cy"), await logIn("dee")];
  const group = async (body: object) => String((await call(0, "identity/group", body)).data["id"]);
  const security = await group({
    name: "security",
    policies: ["approver"],
    member_entity_ids: [bob.entity_id, cy.entity_id],
  });
  const prod = await group({ name: "prod", policies: ["prod"], approver_group_ids: [security], max_access_ttl: "8h" });
  const membership = `identity/membership/${prod}/${ann.entity_id}`;
  await call(0, membership, { ttl: "8h" });

  const held = await hold("secret/data/gated", ann.client_token);
  const approve = (node: number, accessor: unknown, { client_token }: typeof bob) =>
    call(node, "sys/control-group/authorize", { accessor }, client_token);
  await approve(0, held.accessor, bob);
  const asked = await call(0, "sys/approvals/access", { group: "prod", ttl: "2h", reason: "outage" }, dee.client_token);

  const ended = await logIn("ann", "batch");
  await call(0, "auth/token/revoke-batch", { entity_id: ann.entity_id });
  const batch = await logIn("ann", "batch");

  const paths = [
    ...WRITES.map(([path]) => path),
    "sys/policies/acl/people?version=1",
    "sys/policies/acl/people?history=true",
    "identity/group/name/prod",
  ];
  const read = async (node: number) => ({
    ...(await readAll(node, paths)),
    requests: (await call(node, "sys/approvals", undefined, cy.client_token)).data["requests"] as readonly object[],
  });
  const before = await read(0);
  strictEqual(before.requests.length, 2);
  const statusOf = async (node: number, { client_token }: typeof ann) =>
    (await send(node, "secret/data/prod", undefined, client_token)).status;

  return {
    async verify(node) {
      partialDeepStrictEqual(await read(node), before);
      for (const member of [ann, batch]) strictEqual(await statusOf(node, member), 200);
      for (const other of [ended, dee]) strictEqual(await statusOf(node, other), 403);
      partialDeepStrictEqual(await send(node, "sys/wrapping/unwrap", {}, held.token), { status: 400 });
    },
    async consume(node, isRestored) {
      if (isRestored) {
        for (const id of [held.accessor, asked.data["id"]]) await rejects(approve(node, id, cy), /was restored/);
      } else {
        await approve(node, held.accessor, cy);
        const { data } = await call(node, "sys/wrapping/unwrap", {}, held.token);
        partialDeepStrictEqual(data, { data: { password: "gated" } });
        await approve(node, asked.data["id"], bob);
      }
      strictEqual(await statusOf(node, dee), isRestored ? 403 : 200);
      await call(node, "auth/token/revoke-batch", { entity_id: ann.entity_id });
      strictEqual(await statusOf(node, batch), 403);
    },
  };
}
