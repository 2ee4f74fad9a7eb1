/** Tests what the end of a user, a role, a password or a secret ID does to the tokens that were issued for it. */
import { ListTooLargeError } from "@strongroom/barrier";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { type MemoryCluster, openCluster } from "../testing/memory-cluster.ts";
import { storedWithout } from "../testing/old-rows.ts";
import { sweepTokens, tokenWorks } from "../testing/scenes/tokens.ts";

const ANN = "auth/userpass/users/ann";
const WEB = "auth/approle/role/web";
const DAY = 86_400;

let world: MemoryCluster;
beforeEach(async () => {
  world = await openCluster({ role: "leader" });
  await world.fill({
    "sys/auth/userpass": { type: "userpass" },
    "sys/auth/approle": { type: "approle" },
    "sys/mounts/db": { type: "lease-test" },
    "db/roles/app": { ttl: "1h", max_ttl: "4h" },
    [ANN]: { password: "pw", token_policies: "app" },
    "auth/userpass/users/bob": { password: "pw" },
    [WEB]: { role_id: "web", token_policies: "app" },
  });
  await world.policy("app", { "db/creds/*": "read", "auth/token/create": "update", [`${ANN}/password`]: "update" });
});
afterEach(() => world.close());

const working = (...tokens: readonly string[]) => Promise.all(tokens.map((token) => tokenWorks(world, token)));
const ann = async (password = "pw") => (await world.logInAs("ann", password)).token;
const childOf = async (token: string, type = "service") => (await world.createToken({ type }, { token })).token;
const renewal = (token: string) => world.code("update", "auth/token/renew-self", { token });
const secretId = (body = {}) =>
  world.write<{ secret_id: string; secret_id_accessor: string }>(`${WEB}/secret-id`, body);

async function web(made?: { readonly secret_id: string }): Promise<string> {
  const { secret_id } = made ?? (await secretId());
  return (await world.logIn("auth/approle/login", { role_id: "web", secret_id }, { token: null })).token;
}

async function leaseOf(token: string): Promise<string> {
  const result = await world.call("read", "db/creds/app", { token });
  return (result.kind === "data" && result.lease?.leaseId) || "";
}

describe.each([
  { kind: "user", path: ANN, logIn: () => ann(), settings: { password: "pw", token_policies: "app" } },
  { kind: "role", path: WEB, logIn: () => web(), settings: { role_id: "web", token_policies: "app" } },
])("the deletion of a $kind", ({ path, logIn, settings }) => {
  async function family(): Promise<readonly string[]> {
    const login = await logIn();
    const child = await childOf(login);
    const children = [child, await childOf(child), await childOf(login, "batch")];
    await world.write(path, { token_type: "batch" });
    return [login, ...children, await logIn()];
  }

  it("refuses its tokens, their children and batch tokens at once, and a new one of its name revives none", async () => {
    const [tokens, bob] = [await family(), (await world.logInAs("bob")).token];
    expect(await working(...tokens)).not.toContain(false);
    await world.call(
      "delete",
      path.replace(/\w+$/, (name) => name.toUpperCase()),
    );
    expect(await working(...tokens)).not.toContain(true);
    await world.write(path, settings);
    expect(await working(bob, ...(await family()))).not.toContain(false);
    await world.pass(DAY);
    expect(await working(...tokens)).not.toContain(true);
  });

  it("refuses the tokens that 0.7.0 has made, and none that it makes afterwards", async () => {
    const before = await storedWithout(["login"], family);
    await world.call("delete", path);
    await world.write(path, settings);
    await world.pass(1);
    const after = await storedWithout(["login"], family);
    expect(await working(...before)).not.toContain(true);
    expect(await working(...after)).not.toContain(false);
  });

  it("lets the leases run out, and nobody renews them", async () => {
    const lease_id = await leaseOf(await logIn());
    await world.call("delete", path);
    await sweepTokens(world);
    expect(world.outside.live.size).toBe(1);
    expect(await world.code("update", "sys/leases/renew", { body: { lease_id } })).toMatch(/login .* has ended/);
    await world.pass(3600);
    expect(world.outside.live.size).toBe(0);
  });

  it.each(["service", "batch"])("leaves the leases of a %s token to an offboarding", async (token_type) => {
    await world.write(path, { token_type });
    const token = await logIn();
    const { entity_id } = await world.read<{ entity_id: string }>("auth/token/lookup-self", { token });
    await leaseOf(token);
    await world.call("delete", path);
    const offboarding = world.write(`sys/offboard/${path === WEB ? path : entity_id}`);
    for (let round = 0; round < 20; round++) {
      await world.tick(1);
      await world.runTasks("token-sweep", "lease-tasks", "lease-expiry");
    }
    await offboarding;
    expect(world.outside.live.size).toBe(0);
  });

  it("ends an idle watch", async () => {
    await world.write("sys/mounts/secret", { type: "kv-v2" });
    await world.policy("app", { "secret/*": "read list", "sys/watch/*": "read" });
    const watch = await world.stream("sys/watch/secret", { token: await logIn() });
    expect(await watch.next()).toMatchObject({ type: "bookmark" });
    const ended = expect(watch.next()).rejects.toThrow("permission denied");
    await world.tick(2);
    await world.call("delete", path);
    await world.tick(2);
    await ended;
  });

  it("refuses a login that races with it", async () => {
    await logIn();
    const made = await secretId();
    world.beforeNextCommit(() => world.other.call("delete", path));
    await expect(path === WEB ? web(made) : ann()).rejects.toThrow(/invalid/);
  });
});

it("ends the logins of a user in a namespace, whose auth method has moved", async () => {
  await world.fill({
    "sys/namespaces/team": {},
    "team/sys/auth/userpass": { type: "userpass" },
    [`team/${ANN}`]: { password: "pw" },
  });
  const logIn = async () => (await world.logIn("team/auth/userpass/login/ann", { password: "pw" })).token;
  const tokens = [await logIn(), await storedWithout(["login"], logIn), await ann()];
  await world.write("team/sys/remount", { from: "auth/userpass", to: "auth/people" });
  expect(await working(...tokens)).toEqual([true, true, true]);
  await world.call("delete", "team/auth/people/users/ann");
  expect(await working(...tokens)).toEqual([false, false, true]);
});

describe.each([ANN, `${ANN}/password`])("a password that is written to %s", (path) => {
  it("ends the user's logins only if it is another one", async () => {
    const token = await ann();
    await world.write(path, { password: "pw" });
    expect(await working(token)).toEqual([true]);
    await world.write(path, { password: "other" });
    expect(await working(token, await ann("other"))).toEqual([false, true]);
  });

  it("ends the logins with a password that a rival has just set", async () => {
    let token = "";
    world.beforeNextCommit(async () => {
      await world.write(path, { password: "other" });
      token = await ann("other");
    });
    await world.write(path, { password: "pw" });
    expect(await working(token)).toEqual([false]);
  });
});

it("spares the login that changes its own password, until the next end", async () => {
  const [own, other] = [await ann(), await ann()];
  const child = await childOf(own);
  await world.write(`${ANN}/password`, { password: "other" }, { token: child });
  expect(await working(own, child, await childOf(own), other)).toEqual([true, true, true, false]);
  await world.call("delete", ANN);
  expect(await working(own, child)).toEqual([false, false]);
});

it("renews no token of an AppRole that has lost one of its policies, except those of 0.7.0", async () => {
  const [token, old] = [await web(), await storedWithout(["rolePolicies"], () => web())];
  await world.write(WEB, { token_policies: "app,further" });
  expect(await renewal(token)).toBe("ok");
  await world.write(WEB, { token_policies: "further" });
  expect(await renewal(token)).toContain('token_policies no longer have "app"');
  expect(await renewal(old)).toBe("ok");
});

describe("the tokens of a secret ID", () => {
  it.each(["secret-id", "secret-id-accessor"])("work after %s/destroy, but are not renewed", async (by) => {
    const made = await secretId();
    const [token, other] = [await web(made), await web()];
    await world.write(`${WEB}/${by}/destroy`, made);
    await world.write("auth/approle/tidy/secret-id");
    expect(await working(token)).toEqual([true]);
    expect(await renewal(token)).toMatch(/secret ID was destroyed/);
    expect(await renewal(other)).toBe("ok");
  });

  it.each([{ num_uses: 1 }, { ttl: 60 }])("are renewed after it has ended by %o", async (limit) => {
    const made = await secretId(limit);
    const token = await web(made);
    await world.pass(120);
    await world.write(`${WEB}/secret-id/destroy`, { secret_id: made.secret_id });
    await world.write("auth/approle/tidy/secret-id");
    expect(await renewal(token)).toBe("ok");
  });

  it("leave no row once they have expired", async () => {
    await world.write(`${WEB}/secret-id/destroy`, await secretId());
    world.time.jumpWall(32 * DAY * 1000);
    await world.write("auth/userpass/users/bob", { token_ttl: 60 });
    const before = (await world.store.rows()).length;
    await world.write("auth/approle/tidy/secret-id");
    expect((await world.store.rows()).length).toBeLessThan(before);
  });
});

it.each([true, false])("a revocation by prefix that may miss a spelling fails, with sync=%s", async (sync) => {
  const token = await ann();
  const { rows } = world.node.services.leases;
  const view = rows.view.bind(rows);
  vi.spyOn(rows, "view").mockImplementationOnce((...place) =>
    Object.assign(view(...place), { list: () => Promise.reject(new ListTooLargeError(1)) }),
  );
  const answer = await world.code("update", "sys/leases/revoke-prefix/auth/userpass/login/ann", { body: { sync } });
  expect(answer).toMatch(/^invalid_request: .*Revoke a shorter prefix/);
  await world.runTasks("lease-tasks", "lease-expiry");
  expect(await working(token)).toEqual([false]);
});
