import type { VirtualTime } from "@strongroom/runtime/testing";
import { bodyOf, ROLES, type TestNode, wireCode } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { type CountingHasher, login, openPasswordMethods, readWith, refusal } from "./password-methods.ts";

let time: VirtualTime;
let kdf: CountingHasher;
let node: TestNode;

describe.each(ROLES)("on the %s", (role) => {
  beforeEach(async () => {
    ({ node, time, kdf } = await openPasswordMethods(role));
  });

  describe("userpass", () => {
    const alice = { password: "correct horse", token_policies: "reader", token_ttl: "1h" };

    beforeEach(async () => {
      await node.call("update", "auth/userpass/users/Alice", { body: alice });
    });

    it("issues a token with the user's policies, whatever the case of the name", async () => {
      const auth = await login(node, "auth/userpass/login/ALICE", { password: "correct horse" });
      expect(auth.policies).toEqual(["default", "reader"]);
      expect(auth.metadata).toEqual({ username: "alice" });
      expect(await readWith(node, auth.token)).toBe("ok");
      const wrong = "invalid_request: invalid username or password";
      expect(await refusal(node, "auth/userpass/login/alice", { password: "Correct horse" })).toBe(wrong);
      expect(await refusal(node, "auth/userpass/login/bob", { password: "correct horse" })).toBe(wrong);
      expect(await refusal(node, "auth/userpass/login/alice", {})).toMatch(/^invalid_request: missing password/);
    });

    it("does the same work for an unknown name", async () => {
      await refusal(node, "auth/userpass/login/alice", { password: "x" });
      await refusal(node, "auth/userpass/login/nobody", { password: "x" });
      expect(kdf.verified).toEqual(["somebody", "nobody"]);
    });

    it("never returns a password or its hash, and changes the given settings", async () => {
      await node.call("update", "auth/userpass/users/alice", { body: { token_num_uses: 3 } });
      const shown = bodyOf(await node.call("read", "auth/userpass/users/alice"));
      expect(shown).toMatchObject({ token_policies: ["reader"], token_ttl: 3600, token_num_uses: 3 });
      expect(JSON.stringify(shown)).not.toMatch(/hash|password/);
      expect(bodyOf(await node.call("list", "auth/userpass/users/"))).toEqual({ keys: ["alice"] });
      await node.call("update", "auth/userpass/users/alice/password", { body: { password: "new" } });
      expect(await refusal(node, "auth/userpass/login/alice", { password: "correct horse" })).toMatch(
        /^invalid_request/,
      );
      expect((await login(node, "auth/userpass/login/alice", { password: "new" })).policies).toContain("reader");
      await node.call("update", "auth/userpass/users/alice/policies", { body: { token_policies: "" } });
      expect((await login(node, "auth/userpass/login/alice", { password: "new" })).policies).toEqual(["default"]);
    });

    it("locks a name out after five wrong passwords for a while, without further checks, and no other name", async () => {
      await node.call("update", "auth/userpass/users/bob", { body: { password: "b" } });
      const path = "auth/userpass/login/alice";
      for (let i = 0; i < 5; i++) expect(await refusal(node, path, { password: "x" })).toMatch(/^invalid_request/);
      kdf.verified = [];
      expect(await refusal(node, path, { password: "correct horse" })).toBe("permission_denied: permission denied");
      expect(await refusal(node, "auth/userpass/login/ALICE", { password: "x" })).toMatch(/^permission_denied/);
      expect(kdf.verified).toEqual([]);
      expect(bodyOf(await node.call("read", "sys/locked-users"))).toMatchObject({ total: 1 });
      expect((await login(node, "auth/userpass/login/bob", { password: "b" })).token).not.toBe("");
      time.advance(900_000);
      expect((await login(node, path, { password: "correct horse" })).token).not.toBe("");
      expect(bodyOf(await node.call("read", "sys/locked-users"))).toMatchObject({ total: 0 });
    });

    it("forgets failures after a correct password, and when an operator unlocks the name", async () => {
      const path = "auth/userpass/login/alice";
      for (let i = 0; i < 4; i++) await refusal(node, path, { password: "x" });
      await login(node, path, { password: "correct horse" });
      for (let i = 0; i < 5; i++) await refusal(node, path, { password: "x" });
      expect(await refusal(node, path, { password: "correct horse" })).toMatch(/^permission_denied/);
      const locked = bodyOf(await node.call("read", "sys/locked-users")) as {
        by_namespace: { mount_accessors: { mount_accessor: string; alias_identifiers: string[] }[] }[];
      };
      const [mount] = locked.by_namespace[0]?.mount_accessors ?? [];
      expect(mount?.alias_identifiers).toEqual(["alice"]);
      await node.call("update", `sys/locked-users/${mount?.mount_accessor}/unlock/Alice`);
      expect((await login(node, path, { password: "correct horse" })).token).not.toBe("");
    });

    it("stores nothing for unknown names, and locks them out alike", async () => {
      for (let i = 0; i < 5; i++) await refusal(node, "auth/userpass/login/nobody", { password: "x" });
      expect(await refusal(node, "auth/userpass/login/nobody", { password: "x" })).toMatch(/^permission_denied/);
      expect(bodyOf(await node.call("read", "sys/locked-users"))).toMatchObject({ total: 0 });
    });

    it("does not renew tokens of a deleted user, or of one with other policies", async () => {
      const { token } = await login(node, "auth/userpass/login/alice", { password: "correct horse" });
      const renew = () => wireCode(node.call("update", "auth/token/renew-self", { token }));
      expect(await renew()).toBe("ok");
      await node.call("update", "auth/userpass/users/alice/policies", { body: { token_policies: "other" } });
      expect(await renew()).toMatch(/policies have changed/);
      await node.call("update", "auth/userpass/users/alice/policies", { body: { token_policies: "reader" } });
      expect(await renew()).toBe("ok");
      await node.call("delete", "auth/userpass/users/alice");
      expect(await renew()).toMatch(/^permission_denied/);
    });

    it("logs in only with a write: no other operation, and no user name like one, creates a token (GHSA-rh46-vc3j-w2w3)", async () => {
      const accessors = async (): Promise<unknown> => bodyOf(await node.call("list", "auth/token/accessors/"));
      const before = await accessors();
      for (const operation of ["read", "delete", "list", "patch"] as const) {
        const path = `auth/userpass/login/alice${operation === "list" ? "/" : ""}`;
        const contentType = operation === "patch" ? { contentType: "application/merge-patch+json", body: {} } : {};
        expect(await wireCode(node.call(operation, path, { token: null, ...contentType })), operation).toMatch(
          /^(unsupported_operation|permission_denied)/,
        );
      }
      for (const internal of ["alias-lookahead", "resolve-role", "revoke", "rollback"]) {
        const body = { password: "wrong", operation: internal, _method: internal };
        const headers = { "x-vault-operation": [internal], "x-http-method-override": [internal] };
        expect(await wireCode(node.call("update", "auth/userpass/login/alice", { token: null, body, headers }))).toBe(
          "invalid_request: invalid username or password",
        );
      }
      expect(await accessors()).toEqual(before);
    });

    it("refuses confusable names, invalid passwords, and settings without a valid token", async () => {
      const make = (name: string, body: object) =>
        wireCode(node.call("update", `auth/userpass/users/${name}`, { body }));
      expect(await make("a b", { password: "x" })).toMatch(/^invalid_field/);
      expect(await make("carol", {})).toMatch(/^invalid_request: missing password/);
      expect(await make("carol", { password: true })).toBe("invalid_field: password must be a JSON string");
      expect(await make("carol", { password: "x".repeat(1025) })).toMatch(/^invalid_field/);
      expect(await make("carol", { password_hash: "plain" })).toMatch(/^invalid_field/);
      expect(await make("carol", { password: "x", token_type: "other" })).toMatch(/^invalid_field/);
      expect(await make("carol", { password: "x", token_bound_cidrs: "10.0.0.0/33" })).toMatch(/^invalid_field/);
      expect(await make("carol", { password: "x", token_ttl: "2h", token_max_ttl: "1h" })).toMatch(/^invalid_field/);
    });
  });

  describe("the path of a single setting", () => {
    it("does not reset the setting if it is omitted", async () => {
      await node.call("update", "auth/userpass/users/own", { body: { password: "p", token_policies: "reader" } });
      const path = "auth/userpass/users/own/policies";
      expect(await wireCode(node.call("update", path, { body: {} }))).toBe("invalid_request: missing token_policies");
      expect(bodyOf(await node.call("read", "auth/userpass/users/own"))).toMatchObject({ token_policies: ["reader"] });
      await node.call("update", path, { body: { policies: "" } });
      expect(bodyOf(await node.call("read", "auth/userpass/users/own"))).toMatchObject({ token_policies: [] });
    });
  });

  describe("an auth method that is disabled", () => {
    it("revokes its tokens and their children at once, but not orphans", async () => {
      await node.call("update", "auth/userpass/users/alice", { body: { password: "p", token_policies: "maker" } });
      await node.call("update", "sys/policies/acl/maker", {
        body: { policy: 'path "auth/token/create*" { capabilities = ["update", "sudo"] }' },
      });
      const made = async (body: object, token: string): Promise<string> => {
        const result = await node.call("update", "auth/token/create", { body, token });
        if (result.kind !== "data" || result.auth === undefined) throw new Error("no auth");
        return Buffer.from(result.auth.clientToken).toString();
      };
      const { token } = await login(node, "auth/userpass/login/alice", { password: "p" });
      const child = await made({}, token);
      const orphan = await made({ no_parent: true }, token);
      const batch = await made({ type: "batch", ttl: "1h" }, token);
      await node.call("update", "sys/auth/other", { body: { type: "userpass" } });
      const lives = (presented: string) => wireCode(node.call("read", "auth/token/lookup-self", { token: presented }));
      for (const each of [token, child, orphan, batch]) expect(await lives(each)).toBe("ok");
      await node.call("delete", "sys/auth/userpass");
      for (const each of [token, child, batch]) expect(await lives(each)).toMatch(/^permission_denied/);
      expect(await lives(orphan)).toBe("ok");
    });
  });
});
