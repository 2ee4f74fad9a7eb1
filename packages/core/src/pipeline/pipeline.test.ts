import {
  type BackendFactory,
  defineBackend,
  definePath,
  type HeldLogin,
  LogicalError,
  NEEDS_PREPARE,
  type TokenGrant,
} from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import { KEY_KIND } from "@strongroom/storage";
import type { MemoryCluster } from "@strongroom/system/testing";
import {
  authOf,
  bodyOf,
  ROLES,
  rowCensus,
  sweepTokens,
  tokenScene,
  tokenWorks,
  wireCode,
  wrapOf,
} from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";

const GRANT: TokenGrant = {
  displayName: "alice",
  policies: ["app"],
  metadata: new Map([["username", "alice"]]),
  aliasName: "alice",
  ttlSeconds: 60,
  maxTtlSeconds: 600,
  explicitMaxTtlSeconds: 0,
  periodSeconds: 0,
  numUses: 0,
  boundCidrs: [],
  tokenType: "default",
  noDefaultPolicy: false,
  renewable: true,
  internal: { user: "alice" },
};

/** The test's auth method, and a record of its calls. */
class Method {
  grant: TokenGrant = GRANT;
  refusal: LogicalError | undefined;
  /** How often the state turns out to differ from the prepared one. */
  stale = 0;
  onPrepare = (): void => undefined;
  prepared = 0;
  handled = 0;
  renewals: HeldLogin[] = [];
  callers: (string | undefined)[] = [];

  factory(): BackendFactory {
    const login = definePath({
      pattern: "login",
      effect: "setting",
      fields: {},
      access: "login",
      operations: {
        update: {
          summary: "Log in.",
          prepare: async () => {
            this.onPrepare();
            return `prepared ${++this.prepared}`;
          },
          handler: (context, request) => {
            this.handled++;
            expect(context.prepared).toBe(`prepared ${this.prepared}`);
            if (this.stale > 0) {
              this.stale--;
              return NEEDS_PREPARE;
            }
            this.callers.push(request.caller?.accessor);
            context.storage.put("seen", utf8("yes"));
            if (this.refusal !== undefined) throw this.refusal;
            return { kind: "auth", grant: this.grant };
          },
        },
      },
      synopsis: "Log in.",
      description: "For tests.",
    });
    const rarely = definePath({
      pattern: "rarely",
      effect: "setting",
      fields: {},
      operations: {
        update: {
          summary: "Prepare where the handler asks for it.",
          prepare: async () => `prepared ${++this.prepared}`,
          preparesOnDemand: true,
          handler: (context) => {
            this.handled++;
            if (this.stale > 0 && context.prepared === undefined) return NEEDS_PREPARE;
            return { kind: "data", data: { prepared: String(context.prepared) } };
          },
        },
      },
      synopsis: "Rarely prepare.",
      description: "For tests.",
    });
    const config = definePath({
      pattern: "config",
      effect: "setting",
      fields: {},
      sudo: true,
      operations: {
        read: { summary: "Reads.", handler: () => ({ kind: "data", data: { ok: true } }) },
        list: {
          summary: "Counts how often it was asked.",
          writes: true,
          handler: (context) => {
            const count = (context.storage.get("count")?.[0] ?? 0) + 1;
            context.storage.put("count", Uint8Array.of(count));
            return { kind: "list", keys: [String(count)] };
          },
        },
      },
      synopsis: "Protected.",
      description: "For tests.",
    });
    const note = definePath({
      pattern: "note",
      effect: "setting",
      fields: {},
      operations: {
        read: {
          summary: "Reads.",
          handler: (context) => ({ kind: "data", data: { written: context.storage.get("note") !== undefined } }),
        },
        update: {
          summary: "Writes, and refuses.",
          handler: (context) => {
            context.storage.put("note", utf8("yes"));
            throw new LogicalError("invalid_request", "thought better of it");
          },
        },
      },
      synopsis: "Writes and refuses.",
      description: "For tests.",
    });
    const backend = defineBackend({
      type: "method",
      help: "For tests.",
      paths: [login, config, note, rarely],
      prepareRenewal: async (_context, held) => `asked about ${held.displayName}`,
      renewLogin: (context, held) => {
        expect(context.prepared).toBe("asked about method-alice");
        this.renewals.push(held);
        return this.grant;
      },
    });
    return { type: "method", category: "auth", create: () => backend };
  }
}

let method: Method;
let world: MemoryCluster;

const login = (options: object = {}): ReturnType<MemoryCluster["call"]> =>
  world.call("update", "auth/method/login", { token: null, body: {}, ...options });

describe.each(ROLES)("on the %s", (role) => {
  beforeEach(async () => {
    method = new Method();
    world = await tokenScene({ role, backends: [method.factory()] });
    await world.call("update", "sys/auth/method", { body: { type: "method" } });
  });

  describe("a login", () => {
    it("needs no token, and creates token, accessor and lease in one command", async () => {
      const { commits } = world.store;
      const auth = authOf(await login());
      expect(world.store.commits).toBe(commits + 1);
      expect(auth).toMatchObject({
        policies: ["app", "default"],
        metadata: { username: "alice" },
        leaseDurationSeconds: 60,
        renewable: true,
        orphan: true,
        tokenType: "service",
      });
      expect(await wireCode(world.other.call("read", "secret/data/a", { token: auth.token }))).toBe("ok");
      world.time.advance(60_000);
      expect(await tokenWorks(world, auth.token)).toBe(false);
    });

    it("ignores a token in the request, valid or not", async () => {
      const { token } = await world.createToken({ policies: ["app"], num_uses: 1 });
      for (const presented of ["hvs.bad", token])
        expect(authOf(await login({ token: presented })).accessor).not.toBe("");
      expect(method.callers).toEqual([undefined, undefined]);
      expect(await tokenWorks(world, token)).toBe(true);
    });

    it("leaves neither a token nor anything else behind if it is refused (T-11)", async () => {
      const before = await rowCensus(world);
      method.refusal = new LogicalError("invalid_request", "invalid credentials", { fromState: true });
      for (let i = 0; i < 20; i++) expect(await wireCode(login())).toBe("invalid_request: invalid credentials");
      method.refusal = undefined;
      const refused: readonly (readonly [Partial<TokenGrant>, string])[] = [
        [{ policies: ["ROOT"] }, "invalid_request: auth methods cannot create root tokens"],
        [{ policies: [" root", "app"] }, "invalid_request: auth methods cannot create root tokens"],
        [{ policies: ["response-wrapping"] }, 'invalid_request: cannot assign policy "response-wrapping"'],
        [{ boundCidrs: ["10.0.0.0/8"] }, "permission_denied: permission denied"],
        [{ boundCidrs: ["nonsense"] }, "permission_denied: permission denied"],
        [
          { tokenType: "batch", numUses: 1 },
          "invalid_request: batch tokens have neither a period nor a number of uses",
        ],
      ];
      for (const [grant, code] of refused) {
        method.grant = { ...GRANT, ...grant };
        expect(await wireCode(login()), JSON.stringify(grant)).toBe(code);
      }
      expect(await rowCensus(world)).toEqual(before);
    });

    it("tells a client that its credential is not at fault if no token can have the grant", async () => {
      const grants: readonly Partial<TokenGrant>[] = [
        { policies: ["root"] },
        { policies: ["response-wrapping"] },
        { tokenType: "batch", periodSeconds: 60 },
      ];
      for (const grant of grants) {
        method.grant = { ...GRANT, ...grant };
        await expect(login()).rejects.toMatchObject({ code: "invalid_request", subcode: "not_counted" });
      }
    });

    it("returns a wrapped response if requested", async () => {
      const wrap = wrapOf(await login({ wrapTtlSeconds: 60 }));
      expect(wrap.wrappedAccessor).toMatch(/^[0-9A-Za-z]{24}$/);
      expect((await rowCensus(world)).get(KEY_KIND.token)).toBe(3);
    });

    it("uses the mount's settings where the method leaves them open", async () => {
      const tune = (token_type: string): Promise<unknown> =>
        world.call("update", "sys/auth/method/tune", { body: { token_type } });
      await tune("default-batch");
      expect(authOf(await login()).tokenType).toBe("batch");
      method.grant = { ...GRANT, tokenType: "service" };
      expect(authOf(await login()).tokenType).toBe("service");
      await tune("batch");
      expect(authOf(await login()).tokenType).toBe("batch");
    });

    it("is renewed as the method would grant it today, with the policies that it was issued with (T-12)", async () => {
      const { token } = authOf(await login());
      const renew = (): Promise<string> => world.code("update", "auth/token/renew-self", { token });
      method.grant = { ...GRANT, ttlSeconds: 120 };
      expect(authOf(await world.call("update", "auth/token/renew-self", { token })).leaseDurationSeconds).toBe(120);
      expect(method.renewals[0]).toMatchObject({ displayName: "method-alice", internal: { user: "alice" } });
      method.grant = { ...GRANT, policies: ["reader"] };
      expect(authOf(await world.call("update", "auth/token/renew-self", { token })).policies).toEqual([
        "app",
        "default",
      ]);
      method.grant = { ...GRANT, maxTtlSeconds: 10 };
      world.time.advance(20_000);
      expect(await renew()).toBe("invalid_request: past the max TTL, cannot renew");
    });

    it("loses at its renewal the external groups that the method no longer reports", async () => {
      const { id } = await world.write("identity/group", { type: "external", policies: ["app"] });
      const mount_accessor = await world.accessor("method");
      await world.write("identity/group-alias", { name: "ops", canonical_id: id, mount_accessor });
      method.grant = { ...GRANT, policies: [], groupAliases: ["ops"] };
      const { token } = authOf(await login());
      expect(await world.code("read", "secret/data/a", { token })).toBe("ok");
      method.grant = { ...method.grant, groupAliases: [] };
      await world.call("update", "auth/token/renew-self", { token });
      expect(await world.code("read", "secret/data/a", { token })).toMatch(/^permission_denied/);
    });

    it("is renewed by its token and its accessor, after the method's preparation", async () => {
      const { token, accessor } = authOf(await login());
      expect(await world.code("update", "auth/token/renew", { body: { token } })).toBe("ok");
      expect(await world.code("update", "auth/token/renew-accessor", { body: { accessor } })).toBe("ok");
    });

    it("ends with its mount", async () => {
      const { token } = authOf(await login());
      await world.call("delete", "sys/auth/method");
      await world.leader.core.background.run("mount-sweep");
      await sweepTokens(world);
      expect(await tokenWorks(world, token)).toBe(false);
    });
  });

  it("permits a read to write if it declares so", async () => {
    const count = (): Promise<unknown> => world.call("list", "auth/method/config/");
    expect(await count()).toMatchObject({ data: { keys: ["1"] } });
    expect(await count()).toMatchObject({ data: { keys: ["2"] } });
  });

  describe("a preparation", () => {
    it("runs once for each request despite conflicts, and again if its state has changed", async () => {
      authOf(await login());
      expect([method.prepared, method.handled]).toEqual([1, 1]);
      method.stale = 3;
      authOf(await login());
      expect(method.handled).toBeGreaterThanOrEqual(5);
      expect(method.prepared).toBeGreaterThanOrEqual(3);
    });

    it("on demand runs only if the handler requests it", async () => {
      const ask = (): Promise<unknown> => world.call("update", "auth/method/rarely");
      expect(await ask()).toMatchObject({ data: { prepared: "undefined" } });
      expect(method.prepared).toBe(0);
      method.stale = 1;
      expect(await ask()).toMatchObject({ data: { prepared: "prepared 1" } });
    });

    it("for a state that keeps changing stops at the deadline, with no effect", async () => {
      const before = await rowCensus(world);
      method.stale = Number.POSITIVE_INFINITY;
      method.onPrepare = () => world.time.advance(1000);
      expect(await wireCode(login())).toMatch(/^prepared_stale/);
      expect(await rowCensus(world)).toEqual(before);
    });
  });

  describe("a path that is root-protected", () => {
    it("requires sudo besides its own capability", async () => {
      const policy = (capabilities: string): Promise<unknown> =>
        world.call("update", "sys/policies/acl/protected", {
          body: { policy: `path "auth/method/config" { capabilities = [${capabilities}] }` },
        });
      const { token } = await world.createToken({ policies: ["protected"] });
      await policy('"read"');
      expect(await world.code("read", "auth/method/config", { token })).toMatch(/^permission_denied/);
      await policy('"read", "sudo"');
      expect(await world.code("read", "auth/method/config", { token })).toBe("ok");
      expect(await world.code("read", "auth/method/config", { token: null })).toBe(
        "permission_denied: permission denied",
      );
    });
  });

  describe("a refusal that uses up a token", () => {
    it("commits the use, and nothing that the handler had written", async () => {
      const policy = 'path "auth/method/note" { capabilities = ["read", "update"] }';
      await world.call("update", "sys/policies/acl/noter", { body: { policy } });
      const { token } = await world.createToken({ policies: ["noter"], num_uses: 2 });
      expect(await world.code("update", "auth/method/note", { token })).toBe("invalid_request: thought better of it");
      expect(bodyOf(await world.call("read", "auth/method/note", { token }))).toEqual({ written: false });
      expect(await tokenWorks(world, token)).toBe(false);
    });
  });

  describe("a request for one kind of engine", () => {
    const versioned = (mountPath: string) => ({ engine: { mountPath, type: "kv", version: "2" } });

    it("is refused by any other before anything is written, and as usual for clients without permission", async () => {
      await world.call("update", "sys/mounts/plain", { body: { type: "kv", options: { version: "1" } } });
      const { token } = await world.createToken({ policies: ["default"] });
      for (const [mount, path] of [
        ["plain/", "plain/data/x"],
        ["cubbyhole/", "cubbyhole/data/x"],
        ["secret/data/", "secret/data/data/x"],
        ["sys/", "sys/policies/acl/x"],
      ] as const) {
        const options = { body: { data: { a: 1 } }, ...versioned(mount) };
        expect(await world.code("update", path, options), mount).toBe(
          `unsupported_path: there is no kv engine of version 2 at ${mount}`,
        );
        expect(await world.call("read", path), mount).toEqual({ kind: "not-found" });
      }
      const options = { body: { data: { a: 1 } }, ...versioned("plain/") };
      expect(await world.code("update", "plain/data/x", { ...options, token })).toMatch(/^permission_denied/);
      expect(await world.code("update", "secret/data/x", { ...options, ...versioned("secret/") })).toBe("ok");
    });
  });

  describe("policies on the request path", () => {
    it("apply before the response reveals what exists or what was sent", async () => {
      const { token } = await world.createToken({ policies: ["reader"] });
      const denied = "permission_denied: 1 error occurred:\n\t* permission denied\n\n";
      for (const [operation, path, body] of [
        ["read", "nowhere/x", undefined],
        ["read", "sys/nothing", undefined],
        ["update", "secret/data/a", { data: {} }],
        ["update", "secret/data/none", {}],
        ["delete", "secret/data/a", undefined],
      ] as const) {
        expect(await world.code(operation, path, { token, body }), path).toBe(denied);
      }
    });

    it("distinguish create from update by whether the target exists", async () => {
      const policy = 'path "secret/data/*" { capabilities = ["create"] }';
      await world.call("update", "sys/policies/acl/creator", { body: { policy } });
      const { token } = await world.createToken({ policies: ["creator"] });
      const write = (): Promise<string> => world.code("update", "secret/data/new", { token, body: { data: {} } });
      expect([await write(), await write()]).toEqual(["ok", expect.stringMatching(/^permission_denied/)]);
    });

    it("are guarded by the write: one whose policy was removed a moment ago does not commit", async () => {
      const { token } = await world.createToken({ policies: ["app"] });
      expect(await world.code("update", "secret/data/b", { token, body: { data: {} } })).toBe("ok");
      world.store.lagBehind();
      await world.call("delete", "sys/policies/acl/app");
      expect(await world.code("update", "secret/data/b", { token, body: { data: {} } })).toMatch(/^permission_denied/);
      expect(await world.code("read", "secret/data/b", { token })).toMatch(/^permission_denied/);
    });
  });
});
