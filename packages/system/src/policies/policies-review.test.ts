/** Compares `sys/policies/who-can` and `sys/policies/diff` with the outcome of real requests. */
import { approleFactory, jwtFactory, ldapAuthFactory, userpassFactory } from "@strongroom/auth";
import { kvFactory } from "@strongroom/secrets";
import fc from "fast-check";
import { beforeAll, describe, expect, it } from "vitest";
import { authOf, bodyOf, TestNode } from "../testing/test-node.ts";
import { wireCode } from "../testing/wire-code.ts";

interface Listed {
  kind: string;
  namespace: string;
  id: string;
  name: string;
  rules: { policy: string; path: string; line: number; from: string }[];
  conditions: string[];
  reaches: string[];
  except: string[];
  changes: { path: string; gained: string[]; lost: string[]; conditions_changed: boolean }[];
}

const SEED = Number(process.env["STRONGROOM_SEED"] ?? 20_300_101);
const NAMES = ["a", "b"];
const POLICIES = ["p", "q", "r"];
const PATHS = [...NAMES, "c"].flatMap((one) => [
  `kv/${one}`,
  ...[...NAMES, "c"].flatMap((two) => [`kv/${one}/${two}`, `kv/${one}/${two}/c`]),
]);
const node = new TestNode([kvFactory, approleFactory, userpassFactory, jwtFactory, ldapAuthFactory]);

const write = (path: string, body: object, namespace = "") => node.call("update", path, { body, namespace });
const dataOf = (result: Parameters<typeof bodyOf>[0]) => bodyOf(result) as Record<string, unknown>;
const rule = (path: string, capabilities: readonly string[], more = "") =>
  `path "${path}" {\ncapabilities = ${JSON.stringify(capabilities)}\n${more}}\n`;
const holders = async (endpoint: string, body: object, namespace = "") =>
  dataOf(await write(`sys/policies/${endpoint}`, body, namespace))["holders"] as Listed[];
const mayRead = async (token: string, path: string) =>
  !(
    await node.call("read", path, { token }).then(
      () => "",
      (error) => String(error.code),
    )
  ).startsWith("permission_denied");

beforeAll(async () => {
  await node.initialize();
  for (const type of ["approle", "userpass", "jwt", "ldap"]) await write(`sys/auth/${type}`, { type });
  await write("sys/mounts/kv", { type: "kv" });
});

describe("with random policies, groups and roles", () => {
  const pattern = fc
    .tuple(
      fc.array(fc.constantFrom(...NAMES, "+", "{{identity.entity.name}}"), { minLength: 0, maxLength: 2 }),
      fc.constantFrom("/*", "/a*", "/a", "/+"),
    )
    .map(([segments, end]) => ["kv", ...segments].join("/") + end);
  const text = fc
    .array(fc.tuple(pattern, fc.constantFrom(["read"], ["read"], ["read", "list"], ["list"], ["deny"])), {
      minLength: 1,
      maxLength: 3,
    })
    .map((rules) => rules.map(([path, capabilities]) => rule(path, capabilities)).join(""));
  const some = fc.subarray(POLICIES, { maxLength: 2 });
  const world = fc.record({
    texts: fc.array(text, { minLength: 3, maxLength: 3 }),
    proposed: text,
    inner: some,
    outer: some,
    entities: fc.array(fc.record({ policies: some, role: some, isMember: fc.boolean() }), {
      minLength: 2,
      maxLength: 2,
    }),
  });
  /** The token that acts for each holder, by the holder's id. */
  const acting = new Map<string, string>();
  const entityIds: string[] = [];

  beforeAll(async () => {
    for (const name of NAMES) {
      await write(`auth/approle/role/${name}`, {
        role_id: name,
        bind_secret_id: false,
        token_bound_cidrs: "0.0.0.0/0",
      });
      const { token, entityId } = authOf(await write("auth/approle/login", { role_id: name }));
      await write(`identity/entity/id/${entityId}`, { name });
      entityIds.push(entityId);
      acting.set(entityId, token);
    }
  });

  it("list exactly the holders whose requests succeed, and whose requests change", async () => {
    const property = fc.asyncProperty(world, async ({ texts, proposed, inner, outer, entities }) => {
      for (const [i, name] of POLICIES.entries()) await write(`sys/policies/acl/${name}`, { policy: texts[i] });
      const members = entityIds.filter((_, i) => entities[i]?.isMember);
      await write("identity/group/name/inner", { policies: inner, member_entity_ids: members });
      const { id } = dataOf(await node.call("read", "identity/group/name/inner"));
      await write("identity/group/name/outer", { policies: outer, member_group_ids: [id] });
      const tokens = new Map(acting);
      for (const [i, { policies, role }] of entities.entries()) {
        await write(`identity/entity/id/${entityIds[i]}`, { policies });
        await write(`auth/approle/role/${NAMES[i]}`, { token_policies: role });
        const { token, accessor } = authOf(await write("auth/approle/login", { role_id: NAMES[i] }));
        tokens.set(accessor, token).set(`auth/approle/role/${NAMES[i]}`, token);
      }
      const readers = async () => {
        const found = new Map<string, string[]>();
        for (const path of PATHS) {
          const ids = [];
          for (const [holder, token] of tokens) if (await mayRead(token, path)) ids.push(holder);
          found.set(path, ids.sort());
        }
        return found;
      };
      const before = await readers();
      for (const path of PATHS) {
        const listed = (await holders("who-can", { path }))
          .map((holder) => holder.id)
          .filter((each) => tokens.has(each));
        expect(listed.sort(), path).toEqual(before.get(path));
      }

      const real = (path: string) => path.replace(/[+*]/g, "z");
      const covers = (part: string, path: string) =>
        new RegExp(`^${part.replaceAll("+", "[^/]+").replaceAll("*", ".*")}$`).test(path);
      for (const scope of ["kv/*", "kv/a/*", "kv/+/b", "kv/+/a*"]) {
        const listed = await holders("who-can", { path: scope });
        for (const [id, token] of tokens) {
          const { reaches = [], except = [] } = listed.find((holder) => holder.id === id) ?? {};
          for (const part of reaches) expect(await mayRead(token, real(part)), part).toBe(true);
          for (const part of except) expect(await mayRead(token, real(part)), part).toBe(false);
          for (const path of PATHS.filter((each) => covers(scope, each) && before.get(each)?.includes(id)))
            expect(
              reaches.some((part) => covers(part, path)),
              `${scope} ${path}`,
            ).toBe(true);
        }
      }

      const changed = await holders("diff", { name: "p", policy: proposed });
      const reported = changed
        .filter((holder) => tokens.has(holder.id))
        .flatMap((holder) =>
          holder.changes.map((change) => ({ ...change, token: tokens.get(holder.id) ?? "", id: holder.id })),
        );
      const could = await Promise.all(reported.map(({ token, path }) => mayRead(token, real(path))));
      await write("sys/policies/acl/p", { policy: proposed });
      for (const [i, { token, path, gained, lost }] of reported.entries()) {
        const can = await mayRead(token, real(path));
        expect([gained.includes("read"), lost.includes("read")], path).toEqual([can && !could[i], !can && could[i]]);
      }
      const after = await readers();
      for (const path of PATHS) {
        for (const holder of tokens.keys()) {
          const [had, has] = [before, after].map((state) => state.get(path)?.includes(holder));
          if (had === has) continue;
          const covering = reported.filter((change) => change.id === holder && covers(change.path, path));
          expect(
            covering.some(({ gained, lost }) => (has ? gained : lost).includes("read")),
            path,
          ).toBe(true);
        }
      }
      for (const [holder, token] of tokens) if (!acting.has(holder)) await write("auth/token/revoke", { token });
    });
    await fc.assert(property, { numRuns: 40, seed: SEED });
  }, 120_000);
});

describe("sys/policies/who-can", () => {
  const summary = async (path: string, namespace = "") =>
    (await holders("who-can", { path }, namespace))
      .filter(({ rules }) => rules[0]?.policy !== "root")
      .map(({ kind, namespace, name, rules, conditions }) =>
        [kind, namespace + name, ...rules.map(({ policy, from }) => `${policy} ${from}`.trim()), ...conditions].join(
          " | ",
        ),
      )
      .sort();

  it("names the rule and the group, and leaves out a disabled entity", async () => {
    await write("sys/policies/acl/billing", { policy: `\n${rule("billing/*", ["read"])}` });
    const ids = [];
    for (const name of ["ana", "gone"])
      ids.push(dataOf(await write("identity/entity", { name, disabled: name === "gone" }))["id"]);
    const team = dataOf(await write("identity/group", { name: "team", member_entity_ids: ids }));
    await write("identity/group", { name: "finance", policies: ["billing"], member_group_ids: [team["id"]] });
    expect(await summary("billing/db")).toEqual([
      "entity | ana | billing group finance",
      "group | finance | billing",
      "group | team | billing group finance",
    ]);
    const [ana] = await holders("who-can", { path: "billing/db" });
    expect(ana?.rules).toEqual([{ policy: "billing", path: "billing/*", line: 2, from: "group finance" }]);
  });

  it("lists the roles of auth methods, with the conditions of their access", async () => {
    const { accessor } = dataOf(await node.call("read", "sys/auth/userpass"));
    const home = rule(`home/{{identity.entity.aliases.${String(accessor)}.name}}/*`, ["read"]);
    await write("sys/policies/acl/home", { policy: home });
    await write("sys/policies/acl/wrapped", { policy: rule("home/*", ["read"], 'min_wrapping_ttl = "1m"\n') });
    await write("sys/policies/acl/barred", { policy: rule("home/*", ["deny"]) });
    for (const name of ["bo", "chen"])
      await write(`auth/userpass/users/${name}`, { password_hash: `$2a$10$${"a".repeat(53)}`, policies: "home" });
    await write("auth/ldap/config", { url: "ldap://127.0.0.1:1" });
    await write("auth/ldap/groups/staff", { policies: "home" });
    await write("auth/ldap/users/dee", { groups: "staff", policies: "wrapped" });
    await write("auth/token/roles/choose", { allowed_policies: "barred", allowed_policies_glob: "wrap*" });
    const claims = { role_type: "jwt", user_claim: "sub", bound_subject: "ci", token_policies_template_claims: true };
    await write("auth/jwt/role/ci", { ...claims, token_policies: "team-{{.team}}" });
    expect(await summary("home/bo/key")).toEqual([
      "role | auth/jwt/role/ci | claims",
      "role | auth/ldap/groups/staff | home | identity",
      "role | auth/ldap/users/dee | wrapped | wrapping",
      "role | auth/token/roles/choose | wrapped | wrapping",
      "role | auth/userpass/users/bo | home",
    ]);
    await node.call("delete", "auth/jwt/role/ci");
  });

  it("lists a token role that forbids policies only if it allows all others", async () => {
    await write("sys/policies/acl/safe", { policy: rule("safe/*", ["read"]) });
    const roles = {
      open: { disallowed_policies: "other", allowed_policies_glob: "*", default_to_creator_policies: true },
      shut: { disallowed_policies_glob: "sa*", allowed_policies_glob: "*" },
      forbidding: { disallowed_policies: "other" },
      plain: {},
    };
    for (const [name, role] of Object.entries(roles)) await write(`auth/token/roles/${name}`, role);
    const found = await summary("safe/key");
    for (const name of Object.keys(roles)) await node.call("delete", `auth/token/roles/${name}`);
    expect(found).toEqual(["role | auth/token/roles/open | safe"]);
  });

  it("follows a path into a namespace, and shows a tenant only its own holders", async () => {
    await write("sys/namespaces/tenant", {});
    await write("sys/policies/acl/above", { policy: rule("tenant/app/*", ["read"]) });
    await write("identity/entity", { name: "operator", policies: ["above"] });
    await write("sys/policies/acl/inside", { policy: rule("app/*", ["read"]) }, "tenant");
    await write("identity/entity", { name: "member", policies: ["inside"] }, "tenant");
    expect(await summary("tenant/app/db")).toEqual([
      "entity | operator | above entity operator",
      "entity | tenant/member | inside entity member",
    ]);
    expect((await holders("who-can", { path: "app/db" }, "tenant")).map(({ name }) => name)).toEqual(["member"]);
  });

  it("takes a secret's name, and warns of one that is an endpoint too", async () => {
    await write("sys/mounts/versions", { type: "kv-v2" });
    const ask = async (path: string) => JSON.stringify(await write("sys/policies/who-can", { path }));
    expect(await ask("versions/app")).toBe(await ask("versions/data/app"));
    expect(await ask("versions/config")).toContain("ask about versions/data/config");
  });
});

describe("sys/policies/diff", () => {
  it("names a condition that is lost", async () => {
    await write("sys/policies/acl/shop", { policy: rule("shop/a", ["update"], 'required_parameters = ["x"]\n') });
    await write("auth/token/roles/shop", { allowed_policies: "shop" });
    const [role] = await holders("diff", { name: "shop", policy: rule("shop/a", ["update"]) });
    expect(role?.changes).toMatchObject([{ path: "shop/a", weakened: ["required_parameters"] }]);
  });

  it("shows changed conditions and templates of a role, and writes nothing", async () => {
    const before = rule("shop/a", ["update"]);
    await write("sys/policies/acl/shop", { policy: before });
    await write("auth/token/roles/shop", { allowed_policies: "shop" });
    const policy =
      rule("shop/a", ["update"], 'required_parameters = ["x"]\n') + rule("shop/{{identity.entity.id}}", ["read"]);
    expect((await holders("diff", { name: "shop", policy })).map(({ changes }) => changes)).toEqual([
      [
        { path: "shop/a", gained: [], lost: [], conditions_changed: true },
        { path: "shop/{{identity.entity.id}}", gained: ["read"], lost: [], conditions_changed: false },
      ],
    ]);
    expect(dataOf(await node.call("read", "sys/policies/acl/shop"))["policy"]).toBe(before);
  });

  it("refuses a malformed policy and too large a comparison", async () => {
    await expect(holders("diff", { name: "shop", policy: "path {" })).rejects.toThrow("line 1");
    const policy = Array.from({ length: 500 }, (_, i) => rule(`shop/${i}/${"x".repeat(1000)}`, ["read"])).join("");
    await expect(holders("diff", { name: "shop", policy })).rejects.toThrow("compare fewer rules");
  });
});

it.each(["who-can", "diff"])("sys/policies/%s needs sudo", async (endpoint) => {
  const outcome = async (capabilities: string[]) => {
    await write("sys/policies/acl/reviewer", { policy: rule("sys/policies/*", capabilities) });
    const token = authOf(await write("auth/token/create", { policies: ["reviewer"] })).token;
    const body = endpoint === "diff" ? { name: "x", policy: rule("x", ["read"]) } : { path: "x" };
    return node.call("update", `sys/policies/${endpoint}`, { token, body });
  };
  expect(await wireCode(outcome(["read", "update"]))).toMatch(/^permission_denied/);
  expect(dataOf(await outcome(["update", "sudo"]))).toHaveProperty("holders");
});
