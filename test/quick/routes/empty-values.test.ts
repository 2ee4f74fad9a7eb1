import type { FieldType } from "@strongroom/logical";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { MOUNT_PATHS, pathOf, RouteTable } from "./route-table.ts";

const EMPTY: Partial<Record<FieldType, unknown>> = {
  "comma-string-slice": [],
  "string-slice": [],
  "comma-int-slice": [],
  "kv-pairs": {},
  object: {},
};

let restoreNetwork: () => void;
beforeAll(() => {
  restoreNetwork = cutOffNetwork();
});
afterAll(() => restoreNetwork());

describe("null and [] for a list or a map", () => {
  it.each(MOUNT_PATHS)("get the status of the empty value in every write below %s", async (mount) => {
    const table = await RouteTable.open(mount);
    for (const route of table.routes(mount).filter(({ definition }) => definition.operations.update)) {
      for (const [name, { type }] of Object.entries(route.definition.fields)) {
        if (!(type in EMPTY)) continue;
        const send = (value: unknown) => table.send("update", pathOf(route), { ...route.sample, [name]: value });
        // The first write may create the object, which has another status than a change.
        await send(EMPTY[type]);
        const expected = await send(EMPTY[type]);
        expect(expected.status, `${route.name} ${name}: ${expected.error}`).toBeLessThan(500);
        for (const value of [null, []]) {
          const { status, error } = await send(value);
          expect({ status, error }, `${route.name} ${name}`).toEqual({
            status: expected.status,
            error: expected.error,
          });
        }
      }
    }
    await table.close();
  });

  it.each<[string, string, string, unknown, unknown]>([
    ["identity/", "group/name/sample", "policies", ["a"], []],
    ["identity/", "entity/name/sample", "policies", ["a"], []],
    ["identity/", "entity/name/sample", "metadata", { a: "b" }, null],
    ["identity/", "oidc/key/other", "allowed_client_ids", ["a"], []],
    ["auth/approle/", "role/sample", "token_policies", ["a"], []],
    ["auth/approle/", "role/sample", "token_bound_cidrs", ["10.0.0.0/8"], []],
    ["auth/token/", "roles/sample", "allowed_policies", ["a"], []],
    ["auth/aws/", "config/identity", "ec2_metadata", ["region"], []],
    ["sys/", "mounts/sample/tune", "audit_non_hmac_request_keys", ["a"], undefined],
    ["pki/", "config/urls", "ocsp_servers", ["http://127.0.0.1:1"], []],
  ])("null empties %s%s %s", async (mount, path, name, value, empty) => {
    const table = await RouteTable.open(mount);
    const shownAfter = async (given: unknown): Promise<unknown> => {
      await table.send("update", mount + path, { [name]: given, algorithm: "ES256" });
      return ((await table.send("read", mount + path)).data as Record<string, unknown>)[name];
    };
    expect(await shownAfter(value)).toEqual(value);
    expect(await shownAfter(null)).toEqual(empty);
    await table.close();
  });

  it("null removes the last member of a group", async () => {
    const table = await RouteTable.open("identity/");
    const { id } = (await table.send("read", "identity/entity/name/sample")).data as { id: string };
    await table.send("update", "identity/group/name/sample", { member_entity_ids: [id] });
    expect((await table.send("read", "identity/entity/name/sample")).data).toHaveProperty("group_ids.length", 1);
    await table.send("update", "identity/group/name/sample", { member_entity_ids: null });
    expect((await table.send("read", "identity/entity/name/sample")).data).toHaveProperty("group_ids", []);
    await table.close();
  });

  it("null under one name of a setting leaves the value under its other name", async () => {
    const table = await RouteTable.open("auth/approle/");
    for (const body of [
      { token_policies: ["a"], policies: null },
      { token_policies: null, policies: ["a"] },
    ]) {
      await table.send("update", "auth/approle/role/sample", body);
      expect((await table.send("read", "auth/approle/role/sample")).data).toHaveProperty("token_policies", ["a"]);
    }
    await table.close();
  });
});
