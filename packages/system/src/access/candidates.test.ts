/** A review that judges only the candidates answers like one that walks all holders, which is the model. */
import { approleFactory, userpassFactory } from "@strongroom/auth";
import { kvFactory } from "@strongroom/secrets";
import fc from "fast-check";
import { afterEach, describe, expect, it, vi } from "vitest";
import { PLAIN_KDF } from "../testing/memory-cluster.ts";
import { bodyOf, TestNode } from "../testing/test-node.ts";
import { Candidates } from "./candidates.ts";
import { HolderAccess } from "./holder-access.ts";

type Ids = (kind: "entity" | "group", name: string) => Promise<string>;
type Change = readonly [operation: "update" | "delete", path: string, body?: object];

const PASSWORD = "correct horse";
const policy = fc.constantFrom("p0", "p1", "p2", "P2", "p3");
const policies = fc.array(policy, { maxLength: 2 });
const person = fc.constantFrom("a", "b", "c", "d");
const group = fc.constantFrom("g0", "g1", "g2");
const mount = fc.constantFrom("kv", "kv", "kv", "moved");
const folder = fc.constantFrom("", "a/", "b/", "a/b/", "ab/");
const pattern = fc
  .tuple(
    fc.oneof(mount, fc.constant("+")),
    fc.constantFrom("data/", "data/", "metadata/", "+/"),
    fc.oneof(folder, fc.constantFrom("+/", "{{identity.entity.name}}/", "a/{{identity.entity.name}}")),
    fc.constantFrom("*", "*", "x", ""),
  )
  .map(([first, ...rest]) => `${first}/${rest.join("")}`);
const rules = fc.array(fc.tuple(pattern, fc.constantFrom(["read", "list"], ["read", "update"], ["deny"])), {
  maxLength: 2,
});
const text = rules.map((all) =>
  ["#", ...all.map(([path, capabilities]) => `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }`)].join(
    "\n",
  ),
);

function change<T extends unknown[]>(
  parts: { [K in keyof T]: fc.Arbitrary<T[K]> },
  make: (ids: Ids, ...values: T) => Promise<Change> | Change,
) {
  return fc.tuple<T>(...parts).map((values) =>
    Object.assign((ids: Ids) => make(ids, ...values), {
      toString: () => `${String(make)} ${JSON.stringify(values)}`,
    }),
  );
}

const role = fc.constantFrom("viewer", "editor", "approver");
const type = fc.constantFrom("service", "service", "batch");
const anyChange = fc.oneof(
  change([policy, text], (_, name, policy) => ["update", `sys/policies/acl/${name}`, { policy }]),
  change([policy, text], (_, name, policy) => ["update", `sys/policies/acl/${name}`, { policy }]),
  change([policy], (_, name) => ["delete", `sys/policies/acl/${name}`]),
  change([person, policies, fc.constantFrom(false, false, true)], (_, name, policies, disabled) => [
    "update",
    `identity/entity/name/${name}`,
    { policies, disabled },
  ]),
  change([group, policies, person, group], async (ids, name, policies, member, child) => [
    "update",
    `identity/group/name/${name}`,
    {
      policies,
      member_entity_ids: [await ids("entity", member)],
      member_group_ids: child > name ? [await ids("group", child)] : [],
    },
  ]),
  change([person, person], async (ids, from, to) => [
    "update",
    "identity/entity/merge",
    { from_entity_ids: [await ids("entity", from)], to_entity_id: await ids("entity", to) },
  ]),
  change([person, policies, type], (_, name, token_policies, token_type) => [
    "update",
    `auth/userpass/users/${name}`,
    { token_policies, token_type },
  ]),
  change([person], (_, name) => ["update", `auth/userpass/login/${name}`, { password: PASSWORD }]),
  change([person, policies], (_, name, token_policies) => ["update", `auth/approle/role/${name}`, { token_policies }]),
  change([policy, type], (_, name, type) => ["update", "auth/token/create", { policies: [name], type, ttl: "1h" }]),
  change(
    [fc.constantFrom("allowed_policies", "allowed_policies_glob", "disallowed_policies"), policy],
    (_, field, name) => ["update", `auth/token/roles/${field}`, { [field]: name }],
  ),
  change([mount, folder, role, person], async (ids, mount, folder, role, name) => [
    "update",
    `sys/shares/${mount}/${folder}${role}:entity:${await ids("entity", name)}`,
  ]),
  change([mount, folder, role, group], async (ids, mount, folder, role, name) => [
    "update",
    `sys/shares/${mount}/${folder}${role}:group:${await ids("group", name)}`,
  ]),
  change([mount, folder, policy], (_, mount, folder, name) => [
    "update",
    `sys/shares/${mount}/${folder}viewer:policy:${name}`,
  ]),
  change([mount, mount], (_, from, to) => ["update", "sys/remount", { from, to }]),
);
const question = fc.record({
  path: fc.oneof(
    {
      weight: 8,
      arbitrary: fc
        .tuple(mount, fc.constantFrom("/data/", "/data/", "/metadata/"), folder, fc.constantFrom("x", "*", "+/x"))
        .map((all) => all.join("")),
    },
    { weight: 1, arbitrary: fc.constantFrom("kv/config", "sys/control-group/authorize", "auth/token/lookup-self") },
  ),
  operation: fc.constantFrom("read", "read", "update", "list"),
  with_disabled: fc.boolean(),
});

async function company() {
  const node = new TestNode([kvFactory, userpassFactory, approleFactory], { kdf: PLAIN_KDF });
  await node.initialize();
  const write = (path: string, body: object) => node.call("update", path, { body });
  const data = async (path: string) => bodyOf(await node.call("read", path)) as { id: string; accessor: string };
  const ids: Ids = async (kind, name) => (await data(`identity/${kind}/name/${name}`))?.id ?? "none";
  for (const type of ["userpass", "approle"]) await write(`sys/auth/${type}`, { type });
  await write("sys/mounts/kv", { type: "kv-v2" });
  for (const name of ["g0", "g1", "g2"]) await write("identity/group", { name });
  for (const name of ["a", "b", "c", "d"]) await write("identity/entity", { name });
  const { accessor } = await data("sys/auth/userpass");
  for (const name of ["a", "b", "c"]) {
    await write(`auth/userpass/users/${name}`, { password: PASSWORD });
    await write("identity/entity-alias", { name, canonical_id: await ids("entity", name), mount_accessor: accessor });
    await write(`auth/userpass/login/${name}`, { password: PASSWORD });
  }
  const review = async (endpoint: string, body: object) => {
    const result = await write(`sys/policies/${endpoint}`, body);
    const { holders, ...rest } = bodyOf(result) as { holders: object[] };
    return {
      ...rest,
      holders: holders.map((each) => JSON.stringify(each)),
      warnings: result.kind === "data" && result.warnings?.toSorted(),
    };
  };
  return { node, write, ids, review };
}

async function byWalkingAll<T>(review: () => Promise<T>): Promise<T> {
  vi.spyOn(Candidates, "reaching").mockResolvedValue(undefined);
  vi.spyOn(Candidates, "ofPolicy").mockResolvedValue(undefined);
  return await review().finally(() => vi.restoreAllMocks());
}

afterEach(() => void vi.restoreAllMocks());

describe("the candidates of a review", () => {
  it("give the same answers as a walk over all holders, also after each kind of change", async () => {
    const kinds = new Set<string>();
    const round = fc.tuple(
      fc.array(anyChange, { minLength: 8, maxLength: 8 }),
      fc.array(question, { minLength: 4, maxLength: 4 }),
      policy,
      text,
    );
    await fc.assert(
      fc.asyncProperty(fc.array(round, { minLength: 5, maxLength: 5 }), async (rounds) => {
        const { node, ids, review } = await company();
        for (const [changes, questions, name, policy] of rounds) {
          for (const each of changes) {
            const [operation, path, body = {}] = await each(ids);
            // A refused change leaves a state that is as good as any.
            await node.call(operation, path, { body }).catch(() => undefined);
          }
          for (const [endpoint, body] of [
            ...questions.map((each) => ["who-can", each] as const),
            ["diff", { name, policy }] as const,
          ]) {
            const answer = await review(endpoint, body);
            expect(answer).toEqual(await byWalkingAll(() => review(endpoint, body)));
            for (const holder of answer.holders)
              kinds.add(`${JSON.parse(holder).kind}${holder.includes('"share"') ? " by share" : ""}`);
          }
        }
      }),
      { numRuns: 12, endOnFailure: true },
    );
    expect(kinds.size).toBe(10);
  });

  it("follow a share when its holder is merged, and when its mount moves", async () => {
    const { write, ids, review } = await company();
    const entities = async (path: string) =>
      (await review("who-can", { path })).holders
        .map((each) => JSON.parse(each))
        .flatMap(({ kind, name }) => (kind === "entity" ? name : []));
    await write(`sys/shares/kv/a/viewer:entity:${await ids("entity", "d")}`, {});
    expect(await entities("kv/data/a/x")).toEqual(["d"]);
    await write("identity/entity/merge", {
      from_entity_ids: [await ids("entity", "d")],
      to_entity_id: await ids("entity", "a"),
    });
    expect(await entities("kv/data/a/x")).toEqual(["a"]);
    await write("sys/remount", { from: "kv", to: "moved" });
    expect(await entities("moved/data/a/x")).toEqual(["a"]);
  });

  it("leave out the holders of other folders", async () => {
    const { write, ids, review } = await company();
    for (const name of ["a", "b", "c"])
      await write(`sys/shares/kv/${name}/viewer:entity:${await ids("entity", name)}`, {});
    const judged = vi.spyOn(HolderAccess.prototype, "of");
    await review("who-can", { path: "kv/data/a/*" });
    expect(judged.mock.calls.map(([{ name }]) => name).sort()).toEqual([
      "a",
      "auth/userpass/users/a",
      "root",
      "userpass-a",
    ]);
  });
});

describe("further questions", () => {
  it("are answered in one request, each holder with the number of its question", async () => {
    const { write, ids, review } = await company();
    await write(`sys/shares/kv/a/viewer:entity:${await ids("entity", "a")}`, {});
    await write(`sys/shares/kv/a/editor:entity:${await ids("entity", "d")}`, {});
    const answer = await review("who-can", {
      path: "kv/data/a/*",
      further: ["list kv/metadata/b/*", "update kv/destroy/a/*"],
    });
    const entities = answer.holders.map((each) => JSON.parse(each)).filter(({ kind }) => kind === "entity");
    expect(entities.map(({ name, question = 0 }) => `${question} ${name}`).sort()).toEqual(["0 a", "0 d", "2 d"]);
    expect(answer).toMatchObject({ questions: 3 });
  });

  it("are refused without an operation, and beyond their limit", async () => {
    const { review } = await company();
    await expect(review("who-can", { path: "kv/*", further: ["kv/*"] })).rejects.toThrow(
      "an operation, a space and a path",
    );
    await expect(review("who-can", { path: "kv/*", further: Array(17).fill("read kv/*") })).rejects.toThrow(
      "at most 16",
    );
  });
});
