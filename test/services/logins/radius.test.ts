import { createSocket } from "node:dgram";
import { once } from "node:events";
import { Socket } from "node:net";
import { SERVICE_PASSWORD, Service } from "@strongroom/network/testing";
import { faultContract, loginTrials, StreamProxy } from "@strongroom/secrets/testing";
import type { MemoryCluster } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { DevApi } from "../dev-api.ts";
import {
  addExternalGroup,
  directoryLogin,
  directoryScene,
  identityPolicies,
  renewSelf,
} from "../directory/directory-scene.ts";
import { radiusConfig, radiusService } from "../directory/freeradius.ts";
import { PASSWORD } from "../directory/slapd.ts";
import { commandsOf, runScript } from "../docs/guide.ts";

const PASSWORDS = ["x", "x".repeat(16), "x".repeat(17), "é".repeat(64)];
const radius = new Service(
  ...radiusService(PASSWORDS.map((password, i) => `user${i} Cleartext-Password := "${password}"`)),
);
let world: MemoryCluster;

const configure = (settings: object) => world.write("auth/radius/config", settings);
const login = (username: string, password = PASSWORD) => directoryLogin(world, "radius/login", { username, password });

describe("a RADIUS login", () => {
  beforeEach(async () => {
    world = await directoryScene();
    await configure({ ...radiusConfig(radius.port), unregistered_user_policies: "guest" });
  });

  it("grants the policies of the user, or those for unregistered users", async () => {
    const { token, policies } = await login("ada");
    expect(policies).toEqual(["default", "guest"]);
    await renewSelf(world, token);
    await world.write("auth/radius/users/Ada", { policies: "own" });
    expect((await directoryLogin(world, "radius/login/ada", { password: PASSWORD })).policies).toEqual([
      "default",
      "own",
    ]);
    await expect(renewSelf(world, token)).rejects.toThrow("policies have changed");
  });

  it("takes external groups from a signed reply", async () => {
    await configure({ require_message_authenticator: true });
    await addExternalGroup(world, "radius", "ADMINS");
    expect(await identityPolicies(world, (await login("ada")).token)).toEqual(["external"]);
  });

  it("carries passwords of up to 128 bytes", async () => {
    for (const [i, password] of PASSWORDS.entries()) await login(`user${i}`, password);
    await expect(login("ada", "x".repeat(129))).rejects.toThrow("at most");
  });

  it.each(["ada", "unknown"])("locks %s out after five wrong passwords", async (name) => {
    const guesses = [name, name, name, name.toUpperCase(), `${name} `].map((spelling) => login(spelling, "wrong"));
    await Promise.all(guesses.map((guess) => expect(guess).rejects.toThrow("access denied by the authentication")));
    await expect(login(name)).rejects.toThrow("permission denied");
    await login("user0", "x");
  });

  it("repeats a lost request unchanged, and ignores a reply that is not authentic", async () => {
    const relay = createSocket("udp4");
    onTestFinished(() => void relay.close());
    const requests: string[] = [];
    let client = 0;
    relay.on("message", (datagram, { port }) => {
      if (port === radius.port) return relay.send(datagram, client, "127.0.0.1");
      client = port;
      const isFirst = requests.push(datagram.toString("hex")) === 1;
      relay.send(datagram, isFirst ? client : radius.port, "127.0.0.1");
    });
    await once(relay.bind(0, "127.0.0.1"), "listening");
    await configure({ port: relay.address().port, read_timeout: 25 });
    await login("ada");
    expect(requests[1]).toBe(requests[0]);
  });

  it("may wait for an approval for up to 75 seconds", async () => {
    const timeout = vi.spyOn(AbortSignal, "timeout");
    onTestFinished(() => timeout.mockRestore());
    await configure({ read_timeout: 60 });
    await login("ada");
    expect(timeout.mock.calls.flat()).toEqual([75_000, 10_000, 60_000]);
  });

  it("names the server if the shared secret is wrong", async () => {
    await configure({ secret: "wrong", read_timeout: 1 });
    await expect(login("ada")).rejects.toThrow(`127.0.0.1:${radius.port}: the server did not answer in time`);
    expect(await world.read("auth/radius/config")).not.toHaveProperty("secret");
  });

  it("needs valid settings", async () => {
    for (const wrong of [{ host: "" }, { secret: "" }]) {
      await expect(configure(wrong)).rejects.toThrow("config parameter");
    }
  });
});

describe("the server behind a relay", () => {
  // It only plans the fault: a server drops a request whose shared secret it does not know yet.
  const proxy = new StreamProxy(radius);
  const operations = loginTrials(async () => {
    const relay = createSocket("udp4");
    onTestFinished(() => void relay.close());
    let client = 0;
    relay.on("message", (datagram, { port }) => {
      if (port === radius.port) return relay.send(datagram, client, "127.0.0.1");
      client = port;
      if (proxy.postpones("unknown credential", () => undefined)) proxy.hanging.add(new Socket());
      if (proxy.hanging.size === 0) relay.send(datagram, radius.port, "127.0.0.1");
    });
    await once(relay.bind(0, "127.0.0.1"), "listening");
    world = await directoryScene();
    await configure(radiusConfig(relay.address().port));
    return () => login("ada");
  });
  faultContract({ covers: "auth/radius", proxy, operations, reason: /the shared secret/ });
});

describe("the guide", () => {
  const api = new DevApi();

  it("logs a user in", async () => {
    const script = commandsOf("logins/radius.md", {
      "the shared secret": SERVICE_PASSWORD,
      "radius.example.org": `127.0.0.1 port=${radius.port}`,
    });
    expect(await runScript(script, { environment: api.environment, input: PASSWORD })).toMatch(/^policies .*admin/m);
  });
});
