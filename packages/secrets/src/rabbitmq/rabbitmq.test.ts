import { Service, serve } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { EffectMount } from "../testing/effect-mount.ts";
import { EngineTrials } from "../testing/faults/engine-trials.ts";
import { faultContract } from "../testing/faults/fault-contract.ts";
import { HttpProxy } from "../testing/faults/http-proxy.ts";
import { MortalNode } from "../testing/mortal-node.ts";
import { rabbitmqFactory } from "./backend.ts";

interface Login {
  readonly username: string;
  readonly password: string;
}

const ADMINISTRATOR: Login = { username: "guest", password: "guest" };

/** Asks the server without the engine. */
async function api(path: string, { username, password }: Login = ADMINISTRATOR, port = server.port) {
  const authorization = `Basic ${Buffer.from(`${username}:${password}`).toString("base64")}`;
  const response = await fetch(`http://127.0.0.1:${port}/api/${path}`, { headers: { authorization } });
  if (!response.ok) throw new Error(`the server answered ${response.status}`);
  return response.json();
}

const users = async (): Promise<readonly string[]> => {
  const found = (await api("users")) as readonly { readonly name: string }[];
  return found.map(({ name }) => name).filter((name) => name !== "guest");
};

const server: Service = new Service("rabbitmq", (port) => api("whoami", ADMINISTRATOR, port));
const node = new MortalNode(server, /^(?:GET|PUT|DELETE) /);
const mount = new EffectMount(rabbitmqFactory);
mount.beforeCommit = node.step;
afterAll(() => mount.close());

const VHOSTS = { "/": { configure: "^$", write: ".*", read: ".*" } };
const TOPICS = { "/": { "amq.topic": { write: "^a", read: ".*" } } };
let connection: object;

beforeAll(async () => {
  connection = { connection_uri: `http://127.0.0.1:${await node.listen()}`, ...ADMINISTRATOR };
  expect(await mount.ask("POST config/connection", connection)).toMatchObject({ status: 204 });
  const role = { tags: "management", vhosts: JSON.stringify(VHOSTS), vhost_topics: TOPICS };
  expect(await mount.ask("POST roles/app", role)).toMatchObject({ status: 204 });
});

const creds = async (role = "app"): Promise<Login> => {
  const answer = await mount.ask(`GET creds/${role}`);
  expect(answer.error).toBe(undefined);
  return JSON.parse(answer.text) as Login;
};

describe("users of RabbitMQ", () => {
  it("are deleted on their own server after the connection was replaced", async () => {
    await creds();
    const other = await serve((_request, response) => response.writeHead(404).end());
    await mount.ask("POST config/connection", { ...connection, connection_uri: other.url, verify_connection: false });
    await mount.revoke(mount.lease);
    expect(await users()).toEqual([]);
    await mount.ask("POST config/connection", connection);
  });

  it("have the tags and permissions of their role until their lease ends", async () => {
    const user = await creds();
    expect(user.username).toMatch(/^.*-[0-9a-f-]{36}$/);
    expect(await api("whoami", user)).toMatchObject({ name: user.username, tags: ["management"] });
    const path = `users/${user.username}`;
    expect(await api(`${path}/permissions`)).toEqual([{ user: user.username, vhost: "/", ...VHOSTS["/"] }]);
    const topic = { user: user.username, vhost: "/", exchange: "amq.topic", ...TOPICS["/"]["amq.topic"] };
    expect(await api(`${path}/topic-permissions`)).toEqual([topic]);
    const { lease } = mount;
    await mount.revoke(lease);
    await expect(api("whoami", user)).rejects.toThrow("401");
    await mount.revoke(lease);
  });

  it("may have names that need escaping", async () => {
    const username_template = 'a/b%41 "{{random 4}}"?é';
    await mount.ask("POST config/connection", { ...connection, username_template });
    const user = await creds();
    expect(await api("whoami", user)).toMatchObject({ name: user.username });
    await mount.revoke(mount.lease);
    expect(await users()).toEqual([]);
    await mount.ask("POST config/connection", connection);
  });

  it("live as long as config/lease says", async () => {
    await mount.ask("POST config/lease", { ttl: "1h", max_ttl: "2h" });
    await creds();
    expect(mount.lease.expireTimeMs).toBe(mount.nowMs + 3_600_000);
    await mount.revoke(mount.lease);
  });

  it("are removed if the server refuses one of their permissions", async () => {
    await mount.ask("POST roles/broken", { vhosts: { "/": VHOSTS["/"], none: VHOSTS["/"] } });
    expect(await mount.ask("GET creds/broken")).toMatchObject({
      status: 500,
      error: "RabbitMQ: the server answered 400 (vhost or user not found)",
    });
    expect([await users(), mount.leases.size]).toEqual([[], 0]);
  });

  it.each([
    ["creates", () => mount.ask("GET creds/app"), 7],
    ["revokes", () => mount.revoke(mount.lease), 2],
  ])("have a lease each, wherever a node fails while it %s one", async (_verb, operation, expectedSteps) => {
    for (let steps = 0; ; steps++) {
      await mount.ask("GET creds/app");
      node.live(steps);
      await operation().catch(() => undefined);
      const survived = !node.isDead;
      node.live();
      mount.restart();
      node.isSystemUp = false;
      await mount.revoke().catch(() => undefined);
      node.isSystemUp = true;
      await mount.revoke();
      const leased = [...mount.leases.values()].map(({ internal }) => internal["username"]);
      expect(new Set(await users())).toEqual(new Set(leased));
      for (const lease of mount.leases.values()) await mount.revoke(lease);
      if (!survived) continue;
      expect(steps).toBe(expectedSteps);
      return;
    }
  });
});

describe("config/connection", () => {
  it.each([
    [{ password: "wr0ng" }, "the server refused the connection's user"],
    [{ connection_uri: "http://127.0.0.1:1" }, "the server refuses connections"],
    [{ connection_uri: "http://guest:s3cret@127.0.0.1" }, "without a user"],
    [{ connection_uri: "s3cret" }, "http:// or https://"],
    [{ username: "" }, "missing username"],
    [{ username_template: "{{" }, "username_template"],
  ])("refuses %j, and names no password", async (change, reason) => {
    const answer = await mount.ask("POST config/connection", { ...connection, ...change });
    expect(answer.status).toBe(400);
    expect(answer.error).toContain(reason);
    expect(answer.error).not.toMatch(/s3cret|wr0ng/);
  });

  it("refuses a user that is no administrator", async () => {
    const { username, password } = await creds();
    const answer = await mount.ask("POST config/connection", { ...connection, username, password });
    expect(answer.error).toContain("the tag administrator");
    await mount.revoke(mount.lease);
  });
});

describe("roles", () => {
  it.each([
    {},
    { vhosts: "{" },
    { vhosts: [] },
    { vhosts: { "/": ".*" } },
    { vhosts: { "/": { wirte: ".*" } } },
    { tags: "monitoring", vhost_topics: { "/": { write: ".*" } } },
  ])("are refused with %j", async (fields) => {
    expect(await mount.ask("POST roles/bad", fields)).toMatchObject({ status: 400 });
    expect(await mount.ask("GET roles/bad")).toMatchObject({ status: 404 });
  });
});

describe("the engine behind a proxy", () => {
  const proxy = new HttpProxy({ url: () => `http://127.0.0.1:${server.port}`, hasLateCredentials: true });
  const trials = new EngineTrials({ mount: new EffectMount(rabbitmqFactory), objects: users });
  const works = ({ username = "", password = "" }) =>
    api(`whoami`, { username, password }).then(
      () => true,
      () => false,
    );
  beforeAll(async () => {
    await trials.must("POST config/connection", { connection_uri: proxy.url, ...ADMINISTRATOR });
    await trials.must("POST roles/app", { tags: "management", vhosts: JSON.stringify(VHOSTS), vhost_topics: TOPICS });
  });
  faultContract({ covers: "rabbitmq", proxy, operations: trials.leased("a user", "GET creds/app", works) });
});
