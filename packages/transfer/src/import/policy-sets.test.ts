/** The work of judging access grows with the distinct sets of policies, and not with roles times entities. */
import { describe, expect, it } from "vitest";
import { AccessModel, policyPath } from "./access-model.ts";
import { ChangedClients } from "./changed-clients.ts";
import { Ids } from "./ids.ts";
import type { Inventory } from "./inventory.ts";
import type { Body, Item, Kind } from "./kind.ts";
import { policySetsOf } from "./policy-sets.ts";
import { AUTH_MOUNTS, ENTITIES, ENTITY_ALIASES, POLICY } from "./system-kinds.ts";

const ROLES: Kind = { what: "roles", path: "role/", stage: "login", policyFields: ["token_policies"] };
const NUMBERS = Array.from({ length: 30 }, (_, number) => number);

function item(kind: Kind, mount: string, name: string, body: Body): Item {
  return { kind, namespace: "", mount, name, path: mount + kind.path + name, body, id: name, selected: true };
}
const policy = (name: string, path: string): Item =>
  item(POLICY, "sys/", name, { policy: `path "${path}" { capabilities = ["read"] }` });
const entity = (number: number, body: Body = {}): Item =>
  item(ENTITIES, "identity/", `e${number}`, { name: `e${number}`, policies: [`team-${number % 3}`], ...body });

/** Each of 30 entities in three teams can use each of 30 roles. `changed` replaces objects of the same paths. */
function company(...changed: readonly Item[]): Inventory {
  const items = NUMBERS.flatMap((number) => [
    policy(`app-${number}`, `kv/app-${number}/db`),
    policy(`team-${number % 3}`, `kv/team-${number % 3}/*`),
    item(ROLES, "auth/jwt/", `app-${number}`, { token_policies: [`app-${number}`], token_no_default_policy: true }),
    entity(number),
    item(ENTITY_ALIASES, "identity/", `a${number}`, { name: "a", canonical_id: `e${number}`, mount_accessor: "jwt" }),
  ]);
  const all = [item(AUTH_MOUNTS, "sys/", "jwt", { type: "jwt" }), ...items, ...changed];
  return { items: new Map(all.map((each) => [each.path, each])) } as Inventory;
}

function changedClients(from: Inventory, to: Inventory) {
  const copies = { found: ({ path }: Item) => to.items.get(path), ids: new Ids([]) };
  const models = { source: new AccessModel(from.items), target: new AccessModel(to.items) };
  return new ChangedClients(models, copies).find(from, () => false);
}

describe("ChangedClients", () => {
  it("finds none among equal objects", () => {
    expect(changedClients(company(), company())).toEqual([]);
  });

  it("finds a role with another policy alone, and once with each set of its entities", () => {
    const clients = changedClients(company(), company(policy("app-7", "kv/*")));
    expect(clients.map(({ cause, others }) => [cause.name, others])).toEqual(
      [0, 9, 9, 9].map((others) => ["app-7", others]),
    );
  });

  it("finds an entity with another value only where a template gives it another path", () => {
    const [there, here] = [entity(4, { metadata: { team: "a" } }), entity(4, { metadata: { team: "b" } })];
    const loginsWith = (name: string) => {
      const templated = policy(name, "kv/{{identity.entity.metadata.team}}");
      return changedClients(company(there, templated), company(here, templated)).map((each) => each.there.login?.name);
    };
    expect(loginsWith("unused")).toEqual([]);
    expect(loginsWith("app-7")).toEqual(["app-7"]);
    expect(loginsWith("team-1")).toHaveLength(31);
  });

  it("does not let an entity without a template's value stand for one that has it", () => {
    const valued = entity(29, { metadata: { team: "web" } });
    const clients = changedClients(
      company(valued),
      company(valued, policy("app-7", "kv/{{identity.entity.metadata.team}}")),
    );
    expect(clients.map(({ there }) => there.principal)).toContain(valued);
  });
});

describe("policySetsOf", () => {
  const setsOf = (from: Inventory) => policySetsOf(new AccessModel(from.items), from);

  it("combines no policies that share no path", () => {
    expect(setsOf(company()).map((set) => set.length)).toEqual(Array.from({ length: 33 }, () => 1));
  });

  it.each(["kv/app-7/*", "kv/app-7/+", "kv/app-7/{{identity.entity.id}}"])(
    "combines a role with a team's rule for %s",
    (path) => {
      const combined = setsOf(company(policy("team-1", path))).filter((set) => set.length > 1);
      expect(combined).toEqual([["app-7", "team-1"].map((name) => policyPath("", name))]);
    },
  );
});
