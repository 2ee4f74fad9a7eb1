/** Approvals, timed memberships, versions and expiry of policies, and ended batch tokens. */
import type { Reply, Writer, Writes } from "./writer.ts";

const reading = (name: string, more = ""): string =>
  `path "secret/data/${name}" {\ncapabilities = ["read"]\n${more}\n}`;
const GATE = 'control_group = { factor "two" { identity {\ngroup_names = ["security"]\napprovals = 2\n} } }';
const WRITES: Writes = [
  ["secret/data/gated", { data: { password: "gated" } }],
  ["secret/data/prod", { data: { password: "prod" } }],
  ["sys/policies/acl/people", { policy: reading("gated") }],
  ["sys/policies/acl/people", { policy: reading("gated", GATE) }],
  ["sys/policies/acl/approver", { policy: 'path "sys/control-group/authorize" { capabilities = ["update"] }' }],
  ["sys/policies/acl/prod", { policy: reading("prod"), ttl: "24h" }],
  ["auth/token/roles/people", { allowed_policies: "people", allowed_entity_aliases: "*" }],
];
const DENIED = { status: 403 };

const readProd = ({ client_token: token }: Reply["auth"]) => ({ path: "secret/data/prod", token });
const approve = (accessor: unknown, { client_token: token }: Reply["auth"]) => ({
  path: "sys/control-group/authorize",
  body: { accessor },
  token,
});

export async function storeAccessData(writer: Writer): Promise<void> {
  await writer.store(WRITES);
  const logIn = async (name: string, type = "service") =>
    (await writer.call("auth/token/create/people", { entity_alias: name, type })).auth;
  const [ann, bob, cy, dee] = [await logIn("ann"), await logIn("bob"), await logIn("cy"), await logIn("dee")];
  const group = async (body: object) => String((await writer.call("identity/group", body)).data["id"]);
  const security = await group({
    name: "security",
    policies: ["approver"],
    member_entity_ids: [bob.entity_id, cy.entity_id],
  });
  const prod = await group({ name: "prod", policies: ["prod"], approver_group_ids: [security], max_access_ttl: "8h" });
  await writer.call(`identity/membership/${prod}/${ann.entity_id}`, { ttl: "8h" });

  const held = (await writer.call("secret/data/gated", undefined, ann.client_token)).wrap_info;
  await writer.call("sys/control-group/authorize", { accessor: held.accessor }, bob.client_token);
  const wish = { group: "prod", ttl: "2h", reason: "outage" };
  const asked = (await writer.call("sys/approvals/access", wish, dee.client_token)).data["id"];

  const revokeBatch = { path: "auth/token/revoke-batch", body: { entity_id: ann.entity_id } };
  const ended = await logIn("ann", "batch");
  await writer.call(revokeBatch.path, revokeBatch.body);
  const batch = await logIn("ann", "batch");

  const unwrap = { path: "sys/wrapping/unwrap", body: {}, token: held.token };
  writer.keep("sys/policies/acl/people?version=1", "sys/policies/acl/people?history=true", "identity/group/name/prod");
  writer.keep({ path: "sys/approvals", token: cy.client_token });
  writer.expect(
    "lasting",
    { path: "sys/approvals", token: cy.client_token, returns: { data: { requests: [{}, {}] } } },
    readProd(ann),
    readProd(batch),
    { ...readProd(ended), ...DENIED },
    { ...readProd(dee), ...DENIED },
    { ...unwrap, status: 400 },
  );
  const restored = { only: "backup", status: 400, mentions: "was restored" } as const;
  writer.expect(
    "once",
    { ...approve(held.accessor, cy), only: "directory" },
    { ...unwrap, only: "directory", returns: { data: { data: { password: "gated" } } } },
    { ...approve(asked, bob), only: "directory" },
    { ...readProd(dee), only: "directory" },
    { ...approve(held.accessor, cy), ...restored },
    { ...approve(asked, cy), ...restored },
    { ...readProd(dee), only: "backup", ...DENIED },
    revokeBatch,
    { ...readProd(batch), ...DENIED },
  );
  writer.expect(
    "nextDay",
    { ...readProd(ann), ...DENIED },
    { path: "sys/policies/acl/prod", status: 404, waits: true },
  );
}
