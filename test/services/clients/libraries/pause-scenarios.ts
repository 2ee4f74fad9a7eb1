/** Nodes that stop for a moment while they create credentials. */
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "@strongroom/runtime";
import { expect, it, onTestFinished } from "vitest";
import { renderedByAgent } from "./programs.ts";
import { mountAws, startSlowIam } from "./slow-iam.ts";
import { times } from "./steps.ts";
import { together, type World } from "./world.ts";

const PAUSE_MS = 3000;
/** The default of the libraries. */
const TIMEOUT_MS = 10_000;
/** Each client begins with a random node, so these many of each library reach all three. */
const CLIENTS = 4;

export function pauseScenarios(world: World): void {
  /** Stops each node in turn. The leader is the first, so that the pauses meet two elections at most. */
  async function pauseEachNode(): Promise<void> {
    const leader = await world.cluster.leader();
    for (const step of [0, 1, 2]) {
      const pid = present(world.cluster.nodes[(leader + step) % 3]?.pid, "the node runs");
      process.kill(pid, "SIGSTOP");
      await sleep(PAUSE_MS).finally(() => process.kill(pid, "SIGCONT"));
      await sleep(500);
    }
  }

  it("under load, nodes that pause for three seconds make no second database or IAM user", async () => {
    const iam = await startSlowIam(3 * PAUSE_MS);
    onTestFinished(() => iam.close());
    const roles = [...world.libraries.map(({ name }) => name), "agent"];
    const rolesOf = await mountAws(world, "paused", roles, iam);
    // A sequence also counts the users that are dropped again.
    await world.postgres.query("CREATE SEQUENCE created_users");
    const creation = `CREATE USER "{{name}}" PASSWORD '{{password}}'; SELECT nextval('created_users')`;
    await world.write("database/roles/counted", { db_name: "main", creation_statements: creation });
    await world.write("sys/policies/acl/paused", { policy: 'path "paused/creds/*" { capabilities = ["read"] }' });
    const { token } = await world.root.tokens.create({ policies: ["app", "paused"] });
    const env = { ...world.direct(), VAULT_TOKEN: token };
    const connections = await world.each((library) =>
      times(CLIENTS, async () => {
        const client = await world.connect(library, { env, timeoutMs: TIMEOUT_MS });
        await client.read({ path: "auth/token/lookup-self" });
        return { name: library.name, client };
      }),
    );
    const clients = connections.flat();

    const agent = renderedByAgent(world, "paused/creds/agent", env);
    await expect.poll(() => rolesOf(iam.created)).toEqual(["agent"]);
    const keys = together(clients, async ({ name, client }) => {
      return (await client.read({ path: `paused/creds/${name}` }))["access_key"];
    });
    const [end, users] = [new AbortController(), new Set<unknown>()];
    const load = together(clients, async ({ client }) => {
      while (!end.signal.aborted) users.add((await client.read({ path: "database/creds/counted" }))["username"]);
    });
    const pauses = async (): Promise<void> => {
      await expect.poll(() => users.size).toBeGreaterThan(clients.length);
      await pauseEachNode();
    };
    const received = await Promise.all([agent, keys, load, pauses().finally(() => end.abort())]);

    const wanted = ["agent", ...clients.map(({ name }) => name)].sort();
    expect([received[0], ...received[1]]).toEqual(wanted.map(() => expect.stringMatching(/^AKIA\d+$/)));
    expect(rolesOf(iam.created)).toEqual(wanted);
    expect(await world.postgres.query("SELECT last_value::int FROM created_users")).toEqual([users.size]);
  });
}
