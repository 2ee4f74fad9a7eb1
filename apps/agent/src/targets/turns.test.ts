import { describe, expect, it, onTestFinished } from "vitest";
import { VirtualHost } from "../testing/virtual-host.ts";

const VALUE = '{{ with secret "secret/web" }}{{ .Data.data.value }}{{ end }}';
const CHILD = '{{ with secret "auth/token/create" "ttl=1m" "explicit_max_ttl=1m" }}{{ .Auth.Accessor }}{{ end }}';
const ROLLOUT = 'rollout { group = "g", min_healthy_time = "1s" }\n';

/** Another instance has failed with the value "bad". One file has the value, and one also has a credential. */
async function stopped() {
  const host = await VirtualHost.create();
  onTestFinished(() => host.close());
  const config = ROLLOUT + host.template("plain", VALUE) + host.template("both", `${VALUE} ${CHILD}`);
  await host.put("web", "good");
  await host.start(config);
  await host.pass(1);
  const login = await host.ask("auth/approle/login", {
    role_id: host.read("role-id"),
    secret_id: host.read("secret-id"),
  });
  const failed = { group: "g", host: "host", instance: "other", turn: "t", result: "failed" };
  await host.ask("sys/rollouts/finish", failed, login["client_token"]);
  await host.put("web", "bad");
  const groups = async () => (await host.ask("sys/rollouts"))["groups"] as unknown as Record<string, string>[];
  const resume = async () =>
    host.ask("sys/rollouts/resume", { group: "g", identity_id: (await groups())[0]?.["identity_id"] });
  const values = () => [host.read("plain"), host.read("both")?.split(" ")[0]];
  return { host, config, groups, resume, values };
}

describe("an agent in a stopped rollout", { timeout: 120_000 }, () => {
  it("replaces a credential that ends, and nothing else", async () => {
    const { host, resume, values } = await stopped();
    const before = host.read("both");
    await host.pass(58);
    expect(host.read("both")).not.toBe(before);
    expect(values()).toEqual(["good", "good"]);
    await resume();
    await host.pass(16);
    expect(values()).toEqual(["bad", "bad"]);
  });

  it("starts with the version that was last healthy, or with the newest if that is destroyed", async () => {
    const { host, config, values } = await stopped();
    await host.start(config);
    await host.pass(2);
    expect([values(), host.states, host.health.ready]).toEqual([
      ["good", "good"],
      { plain: "waiting", both: "waiting" },
      true,
    ]);
    await host.ask("secret/destroy/web", { versions: [1] });
    await host.start(config);
    await host.pass(2);
    expect(values()).toEqual(["bad", "bad"]);
  });

  it("starts with a new version in a turn once the group is free", async () => {
    const { host, config, groups, resume, values } = await stopped();
    await host.kill();
    await resume();
    await host.start(config);
    expect([values(), await groups()]).toMatchObject([["bad", "bad"], [{ state: "running" }]]);
    await host.pass(3);
    expect(await groups()).toMatchObject([{ state: "idle", changes: [] }]);
  });
});

describe("an agent that keeps a removed key in a rollout", { timeout: 120_000 }, () => {
  const ALL = '{{ range $key, $value := (secret "secret/web").Data.data }}{{ $key }}={{ $value }} {{ end }}';

  it("does not prove the version that lacks it, so a start takes a turn", async () => {
    const host = await VirtualHost.create();
    onTestFinished(() => host.close());
    const config = ROLLOUT + host.template("all", ALL);
    const groups = async () => (await host.ask("sys/rollouts"))["groups"];
    await host.ask("secret/data/web", { data: { password: "old", user: "shop" } });
    await host.start(config);
    await host.pass(1);
    await host.ask("secret/data/web", { data: { password: "new" } });
    await host.pass(5);
    expect([host.read("all"), await groups()]).toMatchObject([
      "password=new user=shop ",
      [{ state: "idle", changes: [] }],
    ]);
    await host.start(config);
    expect([host.read("all"), await groups()]).toMatchObject([
      "password=new ",
      [{ state: "running", changes: [{ healthy_version: 1, tried_version: 2 }] }],
    ]);
  });
});
