import { addTenant, bodyOf, sweepTenants, tenantLease, tenantScene } from "@strongroom/system/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";

/** With names that begin alike, and one name at two levels. */
const PREFIXES = ["", "a/", "ab/", "a/b/", "a/b/a/", "b/"];

/** One object of each store, with the same path in all namespaces. */
const OBJECTS: readonly { readonly path: string; readonly body: (mark: string) => object }[] = [
  { path: "secret/x", body: (mark) => ({ mark }) },
  { path: "sys/policies/acl/p", body: (mark) => ({ policy: `path "${mark}" { capabilities = ["read"] }` }) },
  {
    path: "sys/policies/password/p",
    body: (mark) => ({ policy: `length = 8\nrule "charset" { charset = "${mark}" }` }),
  },
  { path: "sys/mounts/secret/tune", body: (mark) => ({ description: mark }) },
  { path: "sys/auth/token/tune", body: (mark) => ({ description: mark }) },
  { path: "sys/namespaces/n", body: (mark) => ({ custom_metadata: { mark } }) },
  { path: "auth/token/roles/r", body: (mark) => ({ allowed_policies: mark }) },
  { path: "auth/userpass/users/bob", body: (mark) => ({ password: "pw", token_policies: mark }) },
  { path: "identity/entity/name/e", body: (mark) => ({ metadata: { mark } }) },
  { path: "identity/group/name/g", body: (mark) => ({ metadata: { mark } }) },
];

const write = fc.record({
  actor: fc.constantFrom(...PREFIXES),
  target: fc.constantFrom(...PREFIXES),
  object: fc.constantFrom(...OBJECTS),
  /** How many of the target's segments are sent as the namespace, and not in the path. */
  inHeader: fc.nat(3),
  batch: fc.boolean(),
});

describe("tenants", () => {
  it("change only their own namespace and those below, however they name it", async () => {
    const property = fc.asyncProperty(fc.array(write, { minLength: 40, maxLength: 80 }), async (writes) => {
      const world = await tenantScene();
      const admins = new Map<string, string>();
      for (const prefix of PREFIXES) admins.set(prefix, await addTenant(world, prefix));
      const model = new Map<string, string>();
      for (const [i, { actor, target, object, inHeader, batch }] of writes.entries()) {
        const admin = admins.get(actor) ?? null;
        const token = batch
          ? (await world.logIn(`${actor}auth/token/create`, { type: "batch" }, { token: admin })).token
          : admin;
        const segments = target.split("/").slice(0, -1);
        const path = [...segments.slice(inHeader), object.path].join("/");
        const options = { token, namespace: segments.slice(0, inHeader).join("/") };
        const allowed = target.startsWith(actor);
        const outcome = allowed ? /^ok/ : /^permission_denied/;
        expect(await world.other.code("update", path, { ...options, body: object.body(`mark${i}`) })).toMatch(outcome);
        expect(await world.other.code("read", path, options)).toMatch(outcome);
        if (allowed) model.set(target + object.path, `mark${i}`);
      }
      for (const path of PREFIXES.flatMap((prefix) => OBJECTS.map((object) => prefix + object.path))) {
        const stored = JSON.stringify(await world.read(path).catch(String));
        expect(/mark\d+/.exec(stored)?.[0], path).toBe(model.get(path));
      }
    });
    await fc.assert(property, { seed: 1, numRuns: 8 });
  }, 60_000);

  it("are refused in other namespaces also where a path needs no policy", async () => {
    const world = await tenantScene();
    for (const prefix of ["a/", "b/"]) await addTenant(world, prefix);
    // A token without an entity, since its entity would not be found elsewhere either.
    const token = (await world.logIn("a/auth/token/create", { policies: ["admin"] })).token;
    const codeIn = (prefix: string) => world.other.code("read", `${prefix}sys/internal/ui/mounts`, { token });
    expect(await codeIn("a/")).toBe("ok");
    for (const prefix of ["", "b/"]) expect(await codeIn(prefix)).toMatch(/^permission_denied/);
  });

  it("neither see nor end the tokens, leases and entities of others, even by their ids", async () => {
    for (const prefix of ["", "b/"]) {
      const world = await tenantScene();
      const [victim, token] = [await addTenant(world, prefix), await addTenant(world, "a/")];
      const leaseId = await tenantLease(world, prefix, { token: victim });
      const { accessor, entity_id: entityId } = await world.read("auth/token/lookup-self", { token: victim });
      const body = { token: victim, accessor, lease_id: leaseId, entity_ids: [entityId], paths: "x", sync: false };
      const paths = [
        ...["lookup", "renew", "revoke"].flatMap((verb) => [
          `auth/token/${verb}`,
          `auth/token/${verb}-accessor`,
          `sys/leases/${verb}`,
        ]),
        "auth/token/revoke-orphan",
        "sys/capabilities",
        "sys/capabilities-accessor",
        `sys/leases/revoke/${leaseId}`,
        `sys/leases/revoke-prefix/${leaseId}`,
        "sys/leases/revoke-force/db",
        "identity/entity/batch-delete",
      ];
      for (const path of paths) {
        const result = await world.node.call("update", `a/${path}`, { token, body }).catch(() => undefined);
        expect(
          result?.kind === "data" ? (bodyOf(result) ?? result.auth ?? result.lease) : undefined,
          path,
        ).toBeUndefined();
      }
      expect((await world.data("list", "a/auth/token/accessors/", { token }))["keys"]).toHaveLength(1);
      await sweepTenants(world.node);
      expect(await world.other.code("update", "sys/leases/renew", { token: victim, body })).toBe("ok");
    }
  });
});
