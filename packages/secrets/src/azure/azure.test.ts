import { AzureGraph, azureFailure } from "@strongroom/cloud/testing";
import { describe, expect, it } from "vitest";
import { CloudWorld } from "../testing/cloud-world.ts";
import { azureFactory } from "./backend.ts";
import { ROLES } from "./role-row.ts";

const world = new CloudWorld(azureFactory, () => new AzureGraph());
const roles = (...names: string[]) =>
  JSON.stringify(names.map((role_name) => ({ role_name, scope: world.cloud.scope })));
const kindsSince = (before: readonly string[]) =>
  world.cloud.objects().flatMap((object) => (before.includes(object) ? [] : object.split(" ", 1)));
const works = ({ client_id = "", client_secret = "" }: Readonly<Record<string, string>>) =>
  world.cloud.secrets.get(client_id)?.has(client_secret) === true;

describe("a role", () => {
  it("takes over the application of another server, and deletes it with its assignments after the pause", async () => {
    const before = world.cloud.objects();
    await world.must("POST roles/old", { azure_roles: roles("Reader"), persist_app: true });
    const { clientId, principalId } = ROLES.require(world.mount.storage, "old").persisted ?? {};
    const ids = {
      application_id: clientId,
      sp_object_id: principalId,
      role_assignment_ids: [...world.cloud.assignments.keys()],
    };
    await world.must("POST roles/app/import", { ...(await world.must("GET roles/old")), ...ids });
    const credentials = await world.must("GET creds/app");
    expect([credentials["client_id"], works(credentials)]).toEqual([clientId, true]);
    expect(await world.errorOf("POST roles/app", { ttl: 60 })).toContain("is paused");
    await world.must("POST roles/app/import", { paused: false });
    await world.must("POST roles/app", { permanently_delete: true });
    await world.must("DELETE roles/app");
    expect(kindsSince(before)).toEqual([]);
  });

  it("completes the names and IDs of its roles and groups", async () => {
    const { id } = world.cloud.add("group", "ada's");
    await world.must("POST roles/App", {
      azure_roles: roles("Reader"),
      azure_groups: [{ group_name: "ada's" }],
      ttl: "1h",
    });
    const role = await world.must("GET roles/app");
    expect(role).toMatchObject({
      azure_roles: [{ role_name: "Reader", role_id: expect.stringContaining("/roleDefinitions/") }],
      azure_groups: [{ group_name: "ada's", object_id: id }],
      ttl: 3600,
    });
    await world.must("POST roles/copy", role);
    expect(await world.must("GET roles/copy")).toEqual(role);
  });

  it.each<[() => object, string]>([
    [() => ({}), "a role needs"],
    [() => ({ azure_roles: "{" }), "must be a JSON list"],
    [() => ({ azure_roles: [{ role_name: "Reader", scope: "/", condition: "a" }] }), "must be a JSON list"],
    [() => ({ azure_roles: [{ role_name: "Reader", scope: "/a/../b" }] }), "needs a scope"],
    [() => ({ azure_roles: roles("Reader"), application_object_id: "ab" }), "clear application_object_id"],
    [() => ({ azure_roles: roles("Twin") }), "more than one role Twin"],
    [() => ({ azure_roles: roles("Reader", "Reader") }), "twice"],
    [() => ({ azure_groups: [{ group_name: "a' or displayName ne 'b" }] }), "Azure has no group"],
    [() => ({ application_object_id: "../groups" }), "must be a UUID"],
    [() => ({ application_object_id: "ab" }), "Azure has no application"],
    [() => ({ azure_roles: roles("Reader"), ttl: 9, explicit_max_ttl: 8 }), "explicit_max_ttl"],
  ])("is refused with the settings of case %#", async (body, message) => {
    expect(await world.mount.ask("POST roles/app", body())).toMatchObject({
      status: 400,
      error: expect.stringContaining(message),
    });
    expect([...world.mount.storage.rows.keys()].filter((path) => path.includes("roles/"))).toEqual([]);
  });

  it.each([
    ["has no end", () => `${world.cloud.url}/subscriptions/more`],
    ["leads to another server", () => "http://127.0.0.1:1/more"],
  ])("is refused if a list %s", async (title, link) => {
    world.cloud.fault = ({ method }) =>
      method === "GET" ? { status: 200, json: { value: [], nextLink: link() } } : undefined;
    expect(await world.errorOf("POST roles/app", { azure_roles: roles("Reader") })).toContain(
      title === "has no end" ? "more than 100 pages" : "leads to another server",
    );
  });
});

describe("a password of an existing application", () => {
  it("ends with its lease, also after the configuration is deleted, and no other password does", async () => {
    const application = world.cloud.add("application", "orders");
    await world.must("POST roles/app", { application_object_id: application.id, explicit_max_ttl: "2h" });
    const conflicts = [azureFailure(409, "Directory_ConcurrencyViolation")];
    world.cloud.fault = () => conflicts.pop();
    const [first, second] = [await world.must("GET creds/app"), await world.must("GET creds/app")];
    expect(application.passwords[0]?.endDateTime).toBe("2030-01-01T14:00:00.000Z");
    await world.must("DELETE config");
    await world.mount.revoke(world.mount.lease);
    expect([works(first), works(second)]).toEqual([true, false]);
  });

  it("is renewed and deleted by what Vault has stored for it", async () => {
    const application = world.cloud.add("application", "orders");
    await world.must("POST roles/app", { application_object_id: application.id });
    const credentials = await world.must("GET creds/app");
    const key_id = application.passwords[0]?.keyId;
    await world.mount.renew(world.mount.moveLease({ role: "app", app_object_id: application.id, key_id }));
    await world.mount.revoke(world.mount.lease);
    expect(works(credentials)).toBe(false);
  });

  it("is deleted by its ID, whatever a read shows", async () => {
    await world.must("POST roles/app", { application_object_id: world.cloud.add("application", "orders").id });
    const credentials = await world.must("GET creds/app");
    await world.recover();
    world.cloud.fault = ({ method }) => (method === "GET" ? { status: 200, json: { value: [] } } : undefined);
    await world.mount.revoke(world.mount.lease);
    expect(works(credentials)).toBe(false);
  });

  it("is never one of the engine's own application", async () => {
    const [own] = world.cloud.directory.values();
    expect(await world.errorOf("POST roles/app", { application_object_id: own?.id })).toContain("engine's own");
    const { id, appId } = world.cloud.add("application", "orders");
    await world.must("POST roles/app", { application_object_id: id });
    await world.must("POST config", { client_id: appId.toUpperCase() });
    expect(await world.errorOf("GET creds/app")).toContain("engine's own");
  });

  it("does not count as revoked while Azure may not show it yet", async () => {
    await world.must("POST roles/app", { application_object_id: world.cloud.add("application", "orders").id });
    world.cloud.replication.lag = 100;
    const credentials = await world.unaccepted("GET creds/app");
    await expect(world.mount.revoke(world.mount.lease)).rejects.toThrow("does not show the new credential yet");
    await world.recover();
    expect([world.mount.leases.size, works(credentials)]).toEqual([0, false]);
  });
});

describe("a new application", () => {
  it.each([
    [false, ["deleted", "deleted"]],
    [true, []],
  ])("waits for its objects, and ends with its lease (permanently_delete: %s)", async (permanently_delete, left) => {
    const azure_groups = [{ object_id: world.cloud.add("group", "shop").id }];
    await world.must("POST roles/app", { azure_roles: roles("Reader"), azure_groups, permanently_delete });
    const before = world.cloud.objects();
    world.cloud.replication.lag = 2;
    const credentials = await world.must("GET creds/app");
    expect(kindsSince(before)).toEqual(["application", "assignment", "member", "password", "servicePrincipal"]);
    expect(works(credentials)).toBe(true);
    await world.mount.revoke(world.mount.lease);
    expect([works(credentials), kindsSince(before)]).toEqual([false, left]);
  });

  it("is deleted with its assignments by what Vault has stored for it", async () => {
    await world.must("POST roles/app", { azure_roles: roles("Reader") });
    const before = world.cloud.objects();
    await world.must("GET creds/app");
    const [{ objectId, principalId }] = world.mount.lease.internal["objects"] as [Record<string, string>];
    const assigned = world.cloud.requests.flatMap(({ method, url }) => (method === "PUT" ? url.pathname : []));
    const ids = { app_object_id: objectId, sp_object_id: principalId, role_assignment_ids: assigned };
    await world.mount.revoke(world.mount.moveLease({ role: "app", permanently_delete: true, ...ids }));
    expect(kindsSince(before)).toEqual([]);
  });

  it.each([true, false])("is deleted after it was renamed (its lease has the ID: %s)", async (hasId) => {
    await world.must("POST roles/app", { azure_roles: roles("Reader"), permanently_delete: true });
    const before = world.cloud.objects();
    world.mount.amendsLeases = hasId;
    const credentials = await world.must("GET creds/app");
    for (const object of world.cloud.directory.values())
      if (object.appId === credentials["client_id"]) Object.assign(object, { displayName: "renamed" });
    await world.recover();
    await world.mount.revoke(world.mount.lease);
    expect([works(credentials), world.cloud.objects(), world.mount.logged]).toEqual([false, before, []]);
  });

  it("is named in the log if its lease has no ID and no search finds it", async () => {
    await world.must("POST roles/app", { azure_groups: [{ object_id: world.cloud.add("group", "shop").id }] });
    world.mount.amendsLeases = false;
    await world.must("GET creds/app");
    await world.recover();
    world.cloud.fault = ({ method }) => (method === "GET" ? { status: 200, json: { value: [] } } : undefined);
    await world.mount.revoke(world.mount.lease);
    expect(world.mount.logged).toEqual([expect.stringMatching(/no ID of the application vault-.*by hand/)]);
  });

  describe("of a stored lease without IDs", () => {
    async function leased(role: object) {
      await world.must("POST roles/app", role);
      world.mount.amendsLeases = false;
      const credentials = await world.must("GET creds/app");
      await world.recover();
      const { storesIds: _, ...internal } = world.mount.lease.internal;
      const all = [...world.cloud.directory.values()].filter(({ appId }) => appId === credentials["client_id"]);
      return {
        credentials,
        mark: all[0]?.displayName,
        change: (members: object) => all.map((object) => Object.assign(object, members)),
        revoke: () => world.mount.revoke({ ...world.mount.lease, internal }),
      };
    }
    const member = () => ({ azure_groups: [{ object_id: world.cloud.add("group", "shop").id }] });

    it("does not count as revoked while it has another name and no role assignment", async () => {
      const { credentials, mark, change, revoke } = await leased(member());
      change({ displayName: "renamed" });
      await expect(revoke()).rejects.toThrow(`does not find the application ${mark}: restore that name`);
      change({ displayName: mark });
      await revoke();
      expect([works(credentials), world.mount.leases.size]).toEqual([false, 0]);
    });

    it("is found through its second role assignment, although the first answers are stale", async () => {
      const { credentials, change, revoke } = await leased({ azure_roles: roles("Reader", "Owner") });
      change({ displayName: "renamed" });
      world.cloud.assignments.delete([...world.cloud.assignments.keys()][0] ?? "");
      const asked = new Set<string>();
      world.cloud.fault = ({ method, url }) => {
        if (method !== "GET" || !url.pathname.startsWith("/v1.0/") || asked.has(url.href)) return undefined;
        asked.add(url.href);
        return url.search ? { status: 200, json: { value: [] } } : { status: 404, json: {} };
      };
      await revoke();
      expect([works(credentials), world.cloud.assignments.size]).toEqual([false, 0]);
    });

    it.each([
      ["the deleted items have it", member, {}],
      ["only its role assignment is left", () => ({ azure_roles: roles("Reader") }), { displayName: "renamed" }],
    ])("counts as revoked if %s", async (_, role, members) => {
      const { change, revoke } = await leased(role());
      change({ ...members, isDeleted: true });
      await revoke();
      expect(world.mount.leases.size).toBe(0);
    });
  });

  it("is deleted if the mount may not assign its role", async () => {
    const azure_roles = [{ role_name: "Owner", scope: "/subscriptions/other" }];
    await world.must("POST roles/app", { azure_roles, permanently_delete: true });
    const before = world.cloud.objects();
    expect(await world.errorOf("GET creds/app")).toContain("cannot assign a role at /subscriptions/other");
    await world.mount.revoke();
    expect([world.mount.leases.size, world.cloud.objects()]).toEqual([0, before]);
  });
});

describe("a persisted application", () => {
  it("serves all leases, follows its role, and ends with it", async () => {
    const azure_groups = [{ object_id: world.cloud.add("group", "shop").id }];
    const before = world.cloud.objects();
    const settings = { persist_app: true, permanently_delete: true };
    await world.must("POST roles/app", { ...settings, azure_roles: roles("Reader", "Owner"), azure_groups });
    const first = await world.must("GET creds/app");
    await world.must("POST roles/app", { ttl: 60 });
    await world.must("POST roles/app", { azure_roles: roles("Reader"), azure_groups: "[]" });
    expect(kindsSince(before)).toEqual(["application", "assignment", "password", "servicePrincipal"]);
    expect(await world.must("GET creds/app")).toMatchObject({ client_id: first["client_id"] });
    await world.must("DELETE roles/app");
    await world.mount.revoke(world.mount.lease);
    expect(world.cloud.objects()).toEqual(before);
  });
});

describe("rotate-root", () => {
  it("deletes the old secret when the new one works, and keeps the application's other passwords", async () => {
    const { client_id = "", client_secret = "" } = world.cloud.fields();
    const [own] = world.cloud.directory.values();
    own?.passwords.push({ keyId: "1", displayName: "other", hint: "abc", endDateTime: "", secretText: "abcd" });
    world.cloud.replication.lag = 2;
    await world.must("POST rotate-root");
    expect(works({ client_id, client_secret })).toBe(false);
    expect(own?.passwords.map(({ displayName }) => displayName.slice(0, 6))).toEqual(["other", "vault-"]);
    await world.must("POST roles/app", { azure_roles: roles("Reader") });
  });

  it("refuses a secret that the application does not list, and says what to do", async () => {
    world.cloud.secrets.get(world.cloud.fields()["client_id"] ?? "")?.add("of-the-principal");
    await world.must("POST config", { client_secret: "of-the-principal" });
    expect(await world.errorOf("POST rotate-root")).toContain("add a password to the application");
  });

  it("keeps a secret that an operator writes meanwhile, and deletes its own", async () => {
    const before = world.cloud.objects();
    world.mount.beforeEffect = () => world.must("POST config", { client_secret: "another" });
    expect(await world.errorOf("POST rotate-root")).toContain("was changed during the rotation");
    expect(world.cloud.objects()).toEqual(before);
  });
});
