import { decodeMountTable, encodeMountTable, Mounts, PLAIN_MOUNT } from "@strongroom/core/mounts";
import { defineBackend, definePath } from "@strongroom/logical";
import { kvFactory } from "@strongroom/secrets";
import { LIMITS, runTransaction } from "@strongroom/storage";
import { beforeEach, describe, expect, it } from "vitest";
import { openCluster, ROLES } from "../testing/memory-cluster.ts";
import { bodyOf, type TestNode } from "../testing/test-node.ts";
import { wireCode } from "../testing/wire-code.ts";

const people = {
  type: "people",
  category: "auth",
  create: () =>
    defineBackend({
      type: "people",
      help: "People.",
      paths: [
        definePath({
          pattern: "who",
          effect: "setting",
          fields: {},
          operations: {
            read: { summary: "Who.", handler: (context) => ({ kind: "data", data: { at: context.mount.path } }) },
            update: {
              summary: "Lockout.",
              handler: ({ mount }) => ({ kind: "data", data: { ...mount.config.userLockout } }),
            },
          },
          synopsis: "Who.",
          description: "Who.",
        }),
      ],
    }),
} as const;

let node: TestNode;
let other: TestNode;

const refusal = (at: TestNode, path: string, body: unknown): Promise<string> =>
  wireCode(at.call("update", path, { body }));
const read = async (path: string): Promise<Record<string, unknown>> =>
  bodyOf(await other.call("read", path)) as Record<string, unknown>;

describe.each(ROLES)("on the %s", (role) => {
  /** Changes on either node must be visible on the other. */
  beforeEach(async () => {
    ({ node, other } = await openCluster({ role, backends: [kvFactory, people], background: true }));
  });

  describe("sys/auth", () => {
    it("enables, lists and disables auth methods below auth/", async () => {
      await other.call("update", "sys/auth/team/people", { body: { type: "people", description: "d" } });
      expect(Object.keys(await read("sys/auth"))).toEqual(["team/people/", "token/"]);
      expect((await read("sys/auth"))["team/people/"]).toMatchObject({
        type: "people",
        description: "d",
        config: { default_lease_ttl: 0, token_type: "default-service" },
        accessor: expect.stringMatching(/^auth_people_[0-9a-f]{8}$/),
      });
      expect(await read("sys/auth/token")).toMatchObject({ type: "token" });
      expect(Object.keys(await read("sys/mounts"))).toEqual(["cubbyhole/", "identity/", "sys/"]);
      expect(bodyOf(await node.call("read", "auth/team/people/who"))).toEqual({ at: "auth/team/people/" });
      await node.call("delete", "sys/auth/team/people");
      expect(await wireCode(other.call("read", "auth/team/people/who"))).toMatch(/^unsupported_path/);
      expect(await wireCode(node.call("read", "sys/auth/team/people"))).toBe(
        "invalid_request: No auth engine at team/people/",
      );
    });

    it("refuses unknown auth methods, and the removal of its own token method", async () => {
      expect(await refusal(node, "sys/auth/x", { type: "kv" })).toBe(
        "invalid_request: plugin not found in the catalog: kv; available: approle, people, userpass",
      );
      expect(await refusal(node, "sys/mounts/x", { type: "people" })).toContain(
        "plugin not found in the catalog: people",
      );
      expect(await wireCode(node.call("delete", "sys/auth/token"))).toMatch(
        /^invalid_request: token credential backend/,
      );
      for (const at of ["token", "token/x"]) {
        expect(await refusal(node, `sys/auth/${at}`, { type: "people" }), at).toMatch(/^invalid_request/);
      }
      expect(await refusal(node, "sys/mounts/auth/x", { type: "kv", options: { version: "2" } })).toBe(
        'invalid_request: cannot mount "auth/x/"',
      );
    });
  });

  describe("sys/mounts", () => {
    it("returns settings of a mount that have no effect here, so that clients do not create it again", async () => {
      const said = { local: true, seal_wrap: true, external_entropy_access: true };
      await node.call("update", "sys/mounts/kv", { body: { type: "kv-v2", ...said } });
      await node.call("update", "sys/mounts/kv/tune", { body: { description: "tuned" } });
      expect(await read("sys/mounts/kv")).toMatchObject({ ...said, description: "tuned" });
      await node.call("update", "sys/mounts/plain", { body: { type: "kv-v2" } });
      expect(await read("sys/mounts/plain")).toMatchObject({
        local: false,
        seal_wrap: false,
        external_entropy_access: false,
      });
    });

    it("returns a second name of a type as it was written, unless it stands for options", async () => {
      for (const [type, shown] of Object.entries({ generic: "generic", "kv-v1": "kv" })) {
        await node.call("update", `sys/mounts/${type}`, { body: { type } });
        await node.call("update", `${type}/a`, { body: { n: 1 } });
        expect([await read(`sys/mounts/${type}`), (await read("sys/mounts"))[`${type}/`]]).toMatchObject([
          { type: shown },
          { type: shown },
        ]);
        expect(await read(`${type}/a`)).toEqual({ n: 1 });
      }
    });

    it("returns no internal options of an engine", async () => {
      await node.call("update", "sys/mounts/kv", { body: { type: "kv-v1" } });
      await node.call("update", "kv/a", { body: { n: 1 } });
      await node.call("update", "sys/mounts/kv/tune", { body: { options: { version: "2" } } });
      const shown = [
        await read("sys/mounts/kv"),
        (await read("sys/mounts"))["kv/"],
        await read("sys/mounts/kv/tune"),
        await read("sys/internal/ui/mounts/kv/a"),
        ((await read("sys/internal/ui/mounts"))["secret"] as Record<string, unknown>)["kv/"],
      ] as readonly { readonly options: object }[];
      expect(shown.map(({ options }) => options)).toEqual(shown.map(() => ({ version: "2" })));
      await other.call("update", "sys/mounts/kv/tune", { body: { options: { version: "2" } } });
      expect(await read("kv/data/a")).toMatchObject({ data: { n: 1 } });
    });
  });

  describe("tuning", () => {
    it("returns the lifetimes in force, and changes the given settings", async () => {
      await node.call("update", "sys/mounts/kv", { body: { type: "kv-v2", config: { max_lease_ttl: "1h" } } });
      expect(await read("sys/mounts/kv/tune")).toEqual({
        default_lease_ttl: 3600,
        description: "",
        force_no_cache: false,
        max_lease_ttl: 3600,
        options: { version: "2" },
      });
      await other.call("update", "sys/mounts/kv/tune", {
        body: {
          default_lease_ttl: "10m",
          max_lease_ttl: "system",
          description: "changed",
          listing_visibility: "unauth",
          passthrough_request_headers: "X-One,X-Two",
          allowed_response_headers: ["X-Three"],
          audit_non_hmac_request_keys: ["a", "a", ""],
          audit_non_hmac_response_keys: "b",
        },
      });
      await node.call("update", "sys/mounts/kv/tune", { body: { force_no_cache: true } });
      expect(await read("sys/mounts/kv/tune")).toEqual({
        default_lease_ttl: 600,
        description: "changed",
        force_no_cache: true,
        max_lease_ttl: 2_764_800,
        options: { version: "2" },
        allowed_response_headers: ["X-Three"],
        audit_non_hmac_request_keys: ["a"],
        audit_non_hmac_response_keys: ["b"],
        passthrough_request_headers: ["X-One", "X-Two"],
        listing_visibility: "unauth",
      });
      expect((await read("sys/mounts/kv"))["config"]).toMatchObject({ default_lease_ttl: 600, max_lease_ttl: 0 });
    });

    it("keeps a mount's limits for a client that sends them empty, and resets them by name", async () => {
      const config = { default_lease_ttl: "1h", max_lease_ttl: "2h" };
      await node.call("update", "sys/mounts/kv", { body: { type: "kv-v2", config } });
      await node.call("update", "sys/auth/p", { body: { type: "people", config } });
      const described = { description: "x", default_lease_ttl: "", max_lease_ttl: "" };
      for (const path of ["sys/mounts/kv/tune", "sys/auth/p/tune"]) {
        await node.call("update", path, { body: described });
        expect(await read(path)).toMatchObject({ description: "x", default_lease_ttl: 3600, max_lease_ttl: 7200 });
        await node.call("update", path, { body: { default_lease_ttl: "system", max_lease_ttl: "system" } });
        expect(await read(path)).toMatchObject({ default_lease_ttl: 2_764_800, max_lease_ttl: 2_764_800 });
      }
      const unsaid = { default_lease_ttl: "", max_lease_ttl: "" };
      await node.call("update", "sys/mounts/new", { body: { type: "kv-v2", config: unsaid } });
      expect(await read("sys/mounts/new/tune")).toMatchObject({ default_lease_ttl: 2_764_800 });
    });

    it("accepts both of Vault's names for a lockout's reset time", async () => {
      await node.call("update", "sys/auth/p", { body: { type: "people" } });
      for (const [name, seconds] of [
        ["lockout_counter_reset", 300],
        ["lockout_counter_reset_duration", 60],
      ] as const) {
        await node.call("update", "sys/auth/p/tune", { body: { user_lockout_config: { [name]: seconds } } });
        expect(await read("sys/auth/p/tune")).toMatchObject({ user_lockout_counter_reset_duration: seconds });
      }
    });

    it("takes a lockout setting of 0 as the default, as Vault does", async () => {
      await node.call("update", "sys/auth/p", { body: { type: "people" } });
      const zeros = { lockout_threshold: 0, lockout_duration: 0, lockout_counter_reset: 0, lockout_disable: false };
      await node.call("update", "sys/auth/p/tune", { body: { user_lockout_config: zeros } });
      expect(bodyOf(await node.call("update", "auth/p/who"))).toEqual({ disabled: false });
    });

    it("stores lockouts and the token type of auth methods, and returns them like Vault", async () => {
      await node.call("update", "sys/auth/p", { body: { type: "people", config: { token_type: "batch" } } });
      const lockout = {
        lockout_threshold: "7",
        lockout_duration: "15m",
        lockout_counter_reset_duration: 60,
        lockout_disable: false,
      };
      await node.call("update", "sys/auth/p/tune", { body: { user_lockout_config: lockout } });
      await node.call("update", "sys/auth/p/tune", { body: { user_lockout_config: { lockout_disable: true } } });
      expect(await read("sys/auth/p/tune")).toMatchObject({
        token_type: "batch",
        user_lockout_threshold: 7,
        user_lockout_duration: 900,
        user_lockout_counter_reset_duration: 60,
        user_lockout_disable: true,
      });
      expect((await read("sys/auth/p"))["config"]).toMatchObject({
        user_lockout_config: { lockout_threshold: 7, lockout_duration: 900, lockout_disable: true },
      });
    });

    it("works for the mounts that every cluster has", async () => {
      await node.call("update", "sys/auth/token/tune", { body: { default_lease_ttl: "1h" } });
      expect(await read("sys/mounts/auth/token/tune")).toMatchObject({ default_lease_ttl: 3600 });
      await other.call("update", "sys/mounts/auth/token/tune", { body: { max_lease_ttl: "2h" } });
      expect(await read("sys/mounts/sys/tune")).toMatchObject({ default_lease_ttl: expect.any(Number) });
      expect(await read("sys/auth/token/tune")).toMatchObject({ default_lease_ttl: 3600, max_lease_ttl: 7200 });
    });

    it("refuses invalid settings, and changes nothing", async () => {
      await node.call("update", "sys/mounts/kv", { body: { type: "kv-v2", config: { max_lease_ttl: "1h" } } });
      const before = await read("sys/mounts/kv");
      const table: readonly (readonly [string, unknown])[] = [
        ["sys/mounts/none/tune", {}],
        // Permission to tune mounts must not be enough to bring keys, tokens and wrapped data into the audit log.
        ["sys/mounts/sys/tune", { audit_non_hmac_response_keys: "keys" }],
        ["sys/mounts/cubbyhole/tune", { audit_non_hmac_response_keys: "response" }],
        ["sys/mounts/kv/tune", { default_lease_ttl: "2h" }],
        ["sys/mounts/kv/tune", { max_lease_ttl: -1 }],
        ["sys/mounts/kv/tune", { listing_visibility: "open" }],
        ["sys/mounts/kv/tune", { options: { version: "9" } }],
        ["sys/mounts/kv/tune", { token_type: "batch" }],
        ["sys/mounts/kv/tune", { audit_non_hmac_request_keys: Array.from({ length: 101 }, (_, i) => `k${i}`) }],
        // Each token creation chooses the type itself.
        ["sys/auth/token/tune", { token_type: "batch" }],
        ["sys/auth/token/tune", { user_lockout_config: { nonsense: 1 } }],
        ["sys/auth/token/tune", { user_lockout_config: { lockout_threshold: -1 } }],
      ];
      for (const [path, body] of table) {
        expect(await refusal(node, path, body), `${path} ${JSON.stringify(body)}`).toMatch(
          /^(invalid|unsupported_backend)/,
        );
      }
      expect(await read("sys/mounts/kv")).toEqual(before);
    });

    it("uses the server's configuration by default", async () => {
      const mounts = new Mounts(node.barrier, [kvFactory], { defaultLeaseTtlSeconds: 60, maxLeaseTtlSeconds: 120 });
      await node.call("update", "sys/mounts/kv", { body: { type: "kv-v2", config: { default_lease_ttl: 300 } } });
      const { result } = await runTransaction(node.store, (tx) => mounts.table(tx, "read"), {
        mode: "read",
        deadlineMs: 1000,
      });
      expect(result.token.info.config).toMatchObject({ defaultLeaseTtlSeconds: 60, maxLeaseTtlSeconds: 120 });
      expect(result.byPath.get("kv/")?.info.config).toEqual({ defaultLeaseTtlSeconds: 120, maxLeaseTtlSeconds: 120 });
    });
  });

  describe("sys/remount", () => {
    const move = async (at: TestNode, from: string, to: string): Promise<string> => {
      const body = bodyOf(await at.call("update", "sys/remount", { body: { from, to } }));
      return (body as { migration_id: string }).migration_id;
    };

    it("moves an engine with all its data, and rewrites none of it", async () => {
      await node.call("update", "sys/mounts/old", { body: { type: "kv-v2" } });
      await node.call("update", "old/data/a", { body: { data: { n: 1 } } });
      const before = new Map(
        (await node.store.rows()).map(({ key, row }) => [Buffer.from(key).toString("hex"), row.revision]),
      );
      const id = await move(other, "old", "new/place/");
      const changed = (await node.store.rows()).filter(({ key, row }) => {
        const revision = before.get(Buffer.from(key).toString("hex"));
        return revision === undefined || revision.index !== row.revision.index;
      });
      // The table, the list of moves, and the epochs of the mount, of its table and of all mounts.
      // The history of secrets adds its head, the two ends of the move, and the two rows of the job that sweeps them.
      expect(changed).toHaveLength(10);
      expect(bodyOf(await node.call("read", "new/place/data/a"))).toMatchObject({ data: { n: 1 } });
      expect(await wireCode(node.call("read", "old/data/a"))).toMatch(/^unsupported_path/);
      expect(await read(`sys/remount/status/${id}`)).toEqual({
        migration_id: id,
        migration_info: { source_mount: "old/", status: "success", target_mount: "new/place/" },
      });
      expect(await node.call("read", "sys/remount/status/none")).toEqual({ kind: "not-found" });
    });

    it("moves auth methods too", async () => {
      await node.call("update", "sys/auth/p", { body: { type: "people" } });
      await move(node, "auth/p", "auth/team/q");
      expect(bodyOf(await other.call("read", "auth/team/q/who"))).toEqual({ at: "auth/team/q/" });
    });

    it("refuses collisions, reserved paths and moves between engines and auth methods", async () => {
      for (const at of ["a/b", "c"]) await node.call("update", `sys/mounts/${at}`, { body: { type: "kv-v2" } });
      await node.call("update", "sys/auth/p", { body: { type: "people" } });
      const table: readonly (readonly [string | undefined, string | undefined, string])[] = [
        ["c", "a/b", "path is already in use at a/b/"],
        ["c", "a", "path is already in use at a/b/"],
        ["c", "a/b/d", "path is already in use at a/b/"],
        ["none", "d", 'no matching mount at "none/"'],
        ["c", "sys/d", 'cannot mount "sys/d/"'],
        ["sys", "d", 'cannot remount "sys/"'],
        ["c", "auth/d", "must stay below auth/"],
        ["auth/p", "d", "must stay below auth/"],
        ["auth/token", "auth/d", "token credential backend"],
        ["auth/p", "auth/token/d", "path is already in use at token/"],
        ["c", "c/", "the same as"],
        [undefined, "c", "must be specified"],
        ["c", "..", "a mount path consists of"],
      ];
      for (const [from, to, words] of table) {
        expect(await refusal(node, "sys/remount", { from, to }), `${from} ${to}`).toContain(words);
      }
      expect(Object.keys(await read("sys/mounts"))).toEqual(["a/b/", "c/", "cubbyhole/", "identity/", "sys/"]);
    });

    it("accepts one of two simultaneous moves to one path", async () => {
      for (const at of ["a", "b"]) await node.call("update", `sys/mounts/${at}`, { body: { type: "kv-v2" } });
      const codes = await Promise.all([wireCode(move(node, "a", "c")), wireCode(move(other, "b", "c"))]);
      expect(codes.sort()).toEqual(["invalid_request: path is already in use at c/", "ok"]);
    });
  });

  describe("the mount table", () => {
    it("can hold thousands of mounts in one row", () => {
      const entry = { ...PLAIN_MOUNT, path: "team/kv/", type: "kv", uuid: "u".repeat(36), accessor: "kv_00000000" };
      const mounts = Array.from({ length: 4000 }, (_, i) => ({
        ...entry,
        path: `team-${i}/kv/`,
        options: { version: "2" },
      }));
      const state = { mounts, closing: [], trashed: [], tuned: [{ ...entry, forceNoCache: true }] };
      const bytes = encodeMountTable(state);
      expect(bytes.length).toBeLessThan(LIMITS.rowBytes);
      expect(decodeMountTable(bytes)).toEqual(state);
    });

    it("reads the first version, in which closing mounts were uuids", () => {
      const stored = {
        version: 1,
        mounts: [{ path: "secret/", type: "kv", uuid: "u", accessor: "a" }],
        closing: ["v"],
      };
      const table = decodeMountTable(Buffer.from(JSON.stringify(stored)));
      expect(table.mounts[0]).toMatchObject({ path: "secret/", tokenType: "default-service", formerPaths: [] });
      expect(table.closing.map(({ uuid }) => uuid)).toEqual(["v"]);
    });
  });
});
