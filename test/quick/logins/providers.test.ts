/** The behaviour that the gcp, azure, github and okta methods share when their provider fails. */
import { AzureTenant, GithubServer, GoogleCloud, OktaServer, type ProviderServer } from "@strongroom/cloud/testing";
import { faultContract, HttpProxy, loginTrials } from "@strongroom/secrets/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { listening, openMount } from "./login-mount.ts";

interface Setup {
  readonly server: ProviderServer;
  readonly rows: Readonly<Record<string, object>>;
  readonly path?: string;
  readonly body: object;
}

const SETUPS: Readonly<Record<string, (start?: typeof listening) => Promise<Setup>>> = {
  async gcp(start = listening) {
    const server = await start(new GoogleCloud());
    const rows = { config: server.fields(), "role/web": { type: "gce", bound_projects: "shop" } };
    return { server, rows, body: { role: "web", jwt: server.sign(server.instanceClaims("vault/web")) } };
  },
  async azure(start = listening) {
    const server = await start(new AzureTenant());
    const config = { ...server.fields(), resource: "https://management.azure.com/" };
    const rows = { config, "role/web": { bound_service_principal_ids: "*", bound_resource_groups: "shop" } };
    return { server, rows, body: { role: "web", jwt: server.token() } };
  },
  async github(start = listening) {
    const server = await start(new GithubServer());
    server.addMember("ada-token", "ada");
    return { server, rows: { config: server.fields() }, body: { token: "ada-token" } };
  },
  async okta(start = listening) {
    const server = await start(new OktaServer());
    return { server, rows: { config: server.fields() }, path: "login/ada", body: { password: server.user.password } };
  },
};

/** Mounts the method at `auth/PLACE`, and returns its login. */
async function mounted(
  { world }: Awaited<ReturnType<typeof openMount>>,
  place: string,
  { rows, path = "login", body }: Setup,
) {
  for (const [row, fields] of Object.entries(rows))
    await world.call("update", `auth/${place}/${row}`, { body: fields });
  return () => world.call("update", `auth/${place}/${path}`, { token: null, body });
}

describe.each(Object.entries(SETUPS))("the %s method", (type, setUp) => {
  it("repeats a throttled call, explains an endless answer, and keeps a long pause whose reason it only logs", async () => {
    const [setup, mount] = [await setUp(), await openMount(type)];
    const logIn = await mounted(mount, "it", setup);
    setup.server.fault = () => ({ status: 200, isEndless: true });
    await expect(logIn()).rejects.toThrow("the response is larger than");
    const faults = [{ status: 429, json: {}, headers: { "Retry-After": "0.001" } }];
    setup.server.fault = () => faults.pop();
    expect((await logIn()).kind).toBe("data");
    const said = { message: "of the provider", errorSummary: "of the provider", error: { message: "of the provider" } };
    setup.server.fault = () => ({ status: 429, json: said, headers: { "Retry-After": "3600" } });
    const warn = vi.spyOn(mount.world.leader.dependencies.logger, "warn");
    onTestFinished(() => warn.mockRestore());
    const busy = { subcode: "provider_busy", message: expect.stringMatching(/429 and limits the rate of requests$/) };
    await expect(logIn()).rejects.toMatchObject({ ...busy, retryAfterMs: 3_600_000 });
    expect(JSON.stringify(warn.mock.calls)).toContain("of the provider");
    const calls = setup.server.requests.length;
    await expect(logIn()).rejects.toMatchObject(busy);
    expect(setup.server.requests).toHaveLength(calls);
  });

  it("serves another mount while its provider hangs, and names the provider when that call ends", async () => {
    const [mount, hanging, working] = [await openMount(type), await setUp(), await setUp()];
    await mount.world.call("update", "sys/auth/other", { body: { type } });
    const [blocked, free] = [await mounted(mount, "it", hanging), await mounted(mount, "other", working)];
    const calls = hanging.server.requests.length;
    hanging.server.beforeAnswer = () => new Promise(() => undefined);
    const waiting = blocked().catch((error: unknown) => error);
    await vi.waitFor(() => expect(hanging.server.requests.length).toBeGreaterThan(calls), 20_000);
    expect((await free()).kind).toBe("data");
    await hanging.server.close();
    expect(await waiting).toMatchObject({
      code: "external_error",
      message: expect.stringContaining(hanging.server.url),
    });
  });
});

describe.each(Object.entries(SETUPS))("the %s method behind a proxy", (type, setUp) => {
  let url = "";
  const publicCalls = /\/(?:authn|certs|keys|openid-configuration)$/;
  const proxy = new HttpProxy({ url: () => url, hasLateCredentials: true, publicCalls });
  const operations = loginTrials(async () => {
    const setup = await setUp(async (server) => {
      [url, server.url] = [(await listening(server)).url, proxy.url];
      return server;
    });
    return mounted(await openMount(type), "it", setup);
  });
  faultContract({ covers: "auth/".concat(type), proxy, operations, sample: 0 });
});

describe.each([
  ["gcp", "credentials"],
  ["azure", "client_secret"],
])("a tenant's %s mount", (type, field) => {
  it("never uses the node's credentials", async () => {
    const { world } = await openMount(type);
    const { rows, body } = await (SETUPS[type] as () => Promise<Setup>)();
    // Even a broken guard must find no metadata service but the test's own.
    const [google, azure] = [await listening(new GoogleCloud()), await listening(new AzureTenant())];
    for (const [name, value] of Object.entries({ ...google.environment(), ...azure.environment() }))
      vi.stubEnv(name, value);
    onTestFinished(() => void vi.unstubAllEnvs());
    await world.call("update", "sys/namespaces/team", { body: {} });
    await world.call("update", "team/sys/auth/it", { body: { type } });
    for (const [row, fields] of Object.entries(rows))
      await world.call("update", `team/auth/it/${row}`, {
        body: row === "config" ? { ...fields, [field]: "" } : fields,
      });
    await expect(world.call("update", "team/auth/it/login", { token: null, body })).rejects.toThrow(
      `configure ${field}`,
    );
  });
});
