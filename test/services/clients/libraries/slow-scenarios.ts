/** A provider that takes longer than the time limit of a client. */
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { startApi } from "@strongroom/cloud/testing";
import { HttpClient } from "@strongroom/network/http";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { beforeAll, it, type TestContext } from "vitest";
import { command, renderedByAgent } from "./programs.ts";
import { mountAws, type SlowIam, startSlowIam } from "./slow-iam.ts";
import type { World } from "./world.ts";

const ACCEPTS_AFTER_MS = 10_000;
/** The default of the libraries. */
const TIMEOUT_MS = 10_000;

/** These can run beside each other. */
export function slowScenarios(world: World): void {
  // On a busy machine, a node that loads the SDK of AWS can look as if it hangs.
  beforeAll(async () => {
    const iam = await startSlowIam(0);
    await mountAws(world, "quick", ["first"], iam);
    const first = { method: "GET", path: "quick/creds/first" } as const;
    await Promise.all(world.cluster.nodes.map(({ index }) => world.cluster.request(index, first)));
    await world.root.logical.delete("sys/mounts/quick");
    await iam.close();
  }, SERVICE_START_MS);

  it("with three addresses, each client gets one key from a provider that accepts it after ten seconds", async (test) => {
    const roles = [...world.libraries.map(({ name }) => name), "agent", "run"].sort();
    const iam = await slowIam(test);
    const rolesOf = await mountAws(world, "cloud/slow", roles, iam);
    await world.write("sys/policies/acl/slow", { policy: 'path "cloud/slow/creds/*" { capabilities = ["read"] }' });
    const { token } = await world.root.tokens.create({ policies: ["slow"] });
    const env = { ...world.variables(), VAULT_TOKEN: token };
    const direct = { ...world.direct(), VAULT_TOKEN: token };
    const keys = await Promise.all([
      world.each(async (library) => {
        const client = await world.connect(library, { env, timeoutMs: TIMEOUT_MS }, test.onTestFinished);
        return (await client.read({ path: `cloud/slow/creds/${library.name}` }))["access_key"];
      }),
      renderedByAgent(world, "cloud/slow/creds/agent", direct),
      command(world, ["run", "-on-change=restart", "cloud/slow/creds/run", "--", "env"], direct).then(
        (out) => /AKIA\d+/.exec(out)?.[0],
      ),
    ]);
    test.expect(keys.flat()).toEqual(roles.map(() => test.expect.stringMatching(/^AKIA\d+$/)));
    test.expect(rolesOf(iam.created)).toEqual(roles);
  });

  it("the agent waits for any response as long as VAULT_CLIENT_TIMEOUT says", async ({ expect, onTestFinished }) => {
    let reads = 0;
    const server = await startApi(async ({ url }) => {
      if (url.pathname.includes("/sys/")) return { status: 404, json: { errors: [] } };
      if (url.pathname === "/v1/far/away" && ++reads === 1) await sleep(TIMEOUT_MS + 500);
      return { status: 200, json: { data: { access_key: `read ${reads}` } } };
    });
    onTestFinished(() => server.close());
    const env = { VAULT_ADDR: server.url, VAULT_TOKEN: "any" };
    expect(await renderedByAgent(world, "far/away", { ...env, VAULT_CLIENT_TIMEOUT: "1m" })).toBe("read 1");
  });

  it("the user of a client that has left is deleted", async (test) => {
    const iam = await slowIam(test);
    const rolesOf = await mountAws(world, "left", ["grpc", "http"], iam);
    const [leave, http] = [new AbortController(), new HttpClient()];
    test.onTestFinished(() => http.close());
    const { signal } = leave;
    const { rootToken, nodes, caCertificateFile } = world.cluster;
    const request = { method: "GET", url: `${nodes[0]?.apiAddress}/v1/left/creds/http`, signal };
    const tls = { ca: readFileSync(caCertificateFile, "utf8") };
    const requests = Promise.allSettled([
      world.root.logical.read("left/creds/grpc", { signal }),
      http.send({ ...request, headers: { "x-vault-token": rootToken }, tls }),
    ]);
    await test.expect.poll(() => rolesOf(iam.users)).toEqual(["grpc", "http"]);
    leave.abort();
    test.expect((await requests).map(({ status }) => status)).toEqual(["rejected", "rejected"]);
    await test.expect.poll(() => rolesOf(iam.users), { timeout: 50_000 }).toEqual([]);
  });
}

async function slowIam({ onTestFinished }: TestContext): Promise<SlowIam> {
  const iam = await startSlowIam(ACCEPTS_AFTER_MS);
  onTestFinished(() => iam.close());
  return iam;
}
