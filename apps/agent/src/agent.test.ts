/** What the agent does at its edges: restarts, lost files, revocations and outages. */
import { X509Certificate } from "node:crypto";
import { chmodSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { VirtualHost } from "./testing/virtual-host.ts";

let host: VirtualHost;
beforeEach(async () => {
  host = await VirtualHost.create();
  for (const name of ["a", "b"]) await host.put(name, "first");
});
afterEach(() => host.close());

const value = (name: string): string => `{{ with secret "secret/${name}" }}{{ .Data.data.value }}{{ end }}`;
const issued = (body: string, mount = "pki"): string =>
  `{{ with pkiCert "${mount}/issue/web" "common_name=a.test" }}${body}{{ end }}`;
const persist = (): string =>
  `cache { persist "file" { path = "${host.path("c")}", key_file = "${host.path("k")}" } }\n`;
const count = (part: string): number => host.requests.filter((path) => path.includes(part)).length;
const certificate = (): X509Certificate => new X509Certificate(host.read("cert") ?? "");
const revoke = (): Promise<unknown> => host.ask("pki/revoke", { certificate: String(certificate()) });

async function run(blocks: string, seconds = 1): Promise<void> {
  await host.start(blocks);
  await host.pass(seconds);
}

describe("templates that share a secret", () => {
  const pair = (key: string, more = ""): string =>
    host.template("cert", value("a"), host.command("cat cert key >> loaded")) + host.template("key", key, more);

  it("wait for each other's `wait`, and are healthy meanwhile", async () => {
    await run(pair(value("a"), 'wait = "2s:5s"'));
    await host.put("a", "second");
    await host.pass(1);
    expect([host.read("cert"), host.states, host.health.healthy]).toEqual([
      "first",
      { cert: "waiting", key: "waiting" },
      true,
    ]);
    await host.pass(3);
    expect(host.read("loaded")).toBe("firstfirstsecondsecond");
  });

  it("are all held back while one fails, also after a restart, but still follow their own secrets", async () => {
    await host.put("c", "first");
    const config = pair(value("b") + value("a")) + host.template("own", `${value("a")} ${value("c")}`);
    await run(config);
    await host.allow(["b"]);
    await host.pass(7);
    await host.put("c", "second");
    await host.pass(1);
    expect(host.read("own")).toBe("first second");
    await host.put("a", "second");
    await host.pass(1);
    await run(config, 10);
    expect([host.read("cert"), host.read("loaded")]).toEqual(["first", "firstfirstfirst"]);
    expect(host.health.templates[0]?.error).toContain(`shares a secret with the template for ${host.path("key")}`);
    await host.allow([]);
    await host.pass(7);
    expect(host.read("loaded")).toBe("firstfirstfirstsecondfirstsecond");
  });

  it("are not written at all if one file cannot be", async () => {
    await run(pair(value("a")));
    rmSync(host.path("key"));
    mkdirSync(host.path("key"));
    await host.put("a", "second");
    await host.pass(10);
    expect([host.read("cert"), host.states]).toEqual(["first", { cert: "failing", key: "failing" }]);
    expect(readdirSync(host.folder).filter((name) => name.includes("cert"))).toEqual(["cert"]);
  });
});

describe("a command", () => {
  it("that is owed runs after a kill, without a cache, and only once", async () => {
    const config = host.template("a", value("a"), host.command("test ! -e broken && cat a >> loaded"));
    await run(config);
    writeFileSync(host.path("broken"), "");
    await host.put("a", "second");
    await host.pass(1);
    await host.kill();
    rmSync(host.path("broken"));
    for (const _ of [1, 2]) await run(config);
    expect([host.read("loaded"), host.read(".a.pending")]).toEqual(["firstsecond", undefined]);
  });

  it("that fails keeps the agent from being healthy, but not from being ready", async () => {
    await run(`ready_file = "${host.path("ready")}"\n${host.template("a", value("a"), 'command = "false"')}`);
    expect([host.read("ready"), host.health]).toMatchObject([`${process.pid}\n`, { ready: true, healthy: false }]);
  });

  it("that moves its file away is not run for ever", async () => {
    await run(host.template("a", value("a"), host.command("mv a moved && echo >> runs")), 60);
    expect([host.read("runs"), host.states]).toEqual(["\n\n", { a: "current" }]);
  });
});

describe("a lost file", () => {
  it("may be the persistent cache, which still serves the next start", async () => {
    const config = persist() + host.template("a", value("a"));
    await run(config);
    rmSync(host.path("c"), { recursive: true });
    await host.pass(5);
    await run(config);
    expect(count("login")).toBe(1);
  });

  it("is written again with its mode, even in an outage, and its command runs", async () => {
    const other = `{{ "text" | writeToFile "${host.path("run/other")}" "" "" "0640" }}`;
    mkdirSync(host.path("run"));
    writeFileSync(host.path("run/a"), "");
    chmodSync(host.path("run/a"), 0o600);
    await run(host.template("run/a", value("a") + other, host.command("cat run/a >> loaded")));
    host.cutOff(true);
    rmSync(host.path("run"), { recursive: true });
    expect(host.health.templates[0]?.error).toContain("was removed or changed");
    await host.pass(6);
    expect([host.read("loaded"), host.read("run/other")]).toEqual(["firstfirst", "text"]);
    expect(statSync(host.path("run/a")).mode & 0o777).toBe(0o600);
  });
});

describe("a key that is removed", () => {
  const write = (data: object) => host.ask("secret/data/db", { data });
  const within = (body: string): string => `{{ with (secret "secret/db").Data.data }}${body}{{ end }}`;
  const reported = async () => ((await host.ask("sys/consumers/secret/db")) as { consumers?: unknown }).consumers;
  const each = within("{{ range $key, $value := . }}{{ $key }}={{ $value }} {{ end }}");

  it("fails a template that prints it, which keeps its file and runs no command", async () => {
    await write({ user: "u", password: "p" });
    await run(host.template("env", within("{{ .password }}"), host.command("cat env >> loaded")));
    await write({ user: "v" });
    await host.pass(1);
    expect([host.read("env"), host.read("loaded"), host.states, host.health.healthy]).toEqual([
      "p",
      "p",
      { env: "failing" },
      false,
    ]);
    expect(await reported()).toMatchObject([{ state: "outdated", version: "1" }]);
  });

  it("does not disturb a template that only tests it", async () => {
    await write({ user: "u", port: "1", note: "n" });
    await run(host.template("env", within('{{ .user }}:{{ or .port "5432" }}')));
    await write({ user: "v" });
    await host.pass(1);
    expect([host.read("env"), host.states]).toEqual(["v:5432", { env: "current" }]);
    expect(await reported()).toMatchObject([{ state: "current" }]);
  });

  it.each([
    [each, "password=p user=v ", "user=v "],
    [within("{{ toJSON . }}"), '{"password":"p","user":"v"}', '{"user":"v"}'],
  ])("keeps its value in %s until the next start, while the others change", async (contents, kept, removed) => {
    await write({ user: "u", password: "p" });
    await run(host.template("env", contents));
    for (const data of [{}, { user: "v" }]) {
      await write(data);
      await host.pass(1);
    }
    expect([host.read("env"), host.health.templates]).toMatchObject([
      kept,
      [{ state: "stale", error: "it keeps old values: password is gone from secret/db" }],
    ]);
    expect(await reported()).toMatchObject([{ state: "outdated", gap: "keeps" }]);
    await run(host.template("env", contents));
    expect([host.read("env"), host.states]).toEqual([removed, { env: "current" }]);
  });

  it("is dropped at once with apply_removals", async () => {
    await write({ user: "u", password: "p" });
    await run(`template_config { apply_removals = true }\n${host.template("env", each)}`);
    await write({ user: "v" });
    await host.pass(1);
    expect([host.read("env"), host.states]).toEqual(["user=v ", { env: "current" }]);
  });
});

describe("env_folders", () => {
  it.each([
    ["A", "secret/env/A and secret/env/more both set A"],
    ["LD_PRELOAD", "sets LD_PRELOAD"],
  ])("starts no program while another secret sets %s", async (key, error) => {
    await host.put("env/A", "1");
    await host.ask("secret/data/env/more", { data: { [key]: "3" } });
    await run(`exec {\n env_folders = ["secret/env"]\n ${host.command("echo $A$B >> started")} }`);
    expect(JSON.stringify(host.health)).toContain(error);
    await host.put("env/B", "2");
    await host.pass(2);
    await host.put("env/more", "3");
    await host.pass(10);
    expect(host.read("started")).toBe("12\n");
  });
});

describe("a restart during an outage", () => {
  it("is ready and starts the program from the persistent cache, unless a file has changed", async () => {
    const exec = `env_template "B" { contents = ${JSON.stringify(value("b"))} }
      exec { ${host.command("echo $B >> started")} }`;
    const config = persist() + host.template("a", value("a"));
    await run(config + exec);
    host.cutOff(true);
    await run(config + exec, 12);
    expect([host.read("started"), host.health]).toMatchObject(["first\nfirst\n", { ready: true, healthy: false }]);
    writeFileSync(host.path("a"), "edited");
    await run(config + exec, 12);
    expect([host.read("started"), host.health.ready]).toEqual(["first\nfirst\n", false]);
  });
});

describe("a certificate", () => {
  const both = (mount = "pki"): string => host.template("cert", issued("{{ .Cert }}{{ .Key }}", mount));

  it("keeps its intermediate at a restart if the template drops the root", async () => {
    await host.mountCa("root");
    await host.ask("sys/mounts/pki", { type: "pki" });
    const { csr } = await host.ask("pki/intermediate/generate/internal", { common_name: "int", key_type: "ec" });
    const signed = await host.ask("root/root/sign-intermediate", { csr, ttl: "24h" });
    await host.ask("pki/intermediate/set-signed", { certificate: `${signed["certificate"]}\n${signed["issuing_ca"]}` });
    await host.ask("pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "1h" });
    const config = host.template(
      "cert",
      issued("{{ .Key }}{{ .Cert }}{{ range sprig_initial .CAChain }}{{ . }}{{ end }}"),
    );
    for (const _ of [1, 2]) {
      await run(config);
      expect(host.read("cert")?.match(/BEGIN CERTIFICATE/g)).toHaveLength(2);
    }
  });

  it("from the files is replaced when a reloaded template needs a part that they lack", async () => {
    await host.mountCa("pki");
    writeFileSync(host.path("source"), issued("{{ .Cert }}{{ .Key }}"));
    for (const _ of [1, 2])
      await run(`template { source = "${host.path("source")}", destination = "${host.path("cert")}" }`);
    expect(count("pki/issue/")).toBe(1);
    writeFileSync(host.path("source"), issued("{{ .Cert }}{{ .Key }}{{ .CA }}"));
    host.agent.reload();
    await host.pass(1);
    expect(host.read("cert")?.match(/BEGIN CERTIFICATE/g)).toHaveLength(2);
  });

  it.each([{}, { no_store: true }, { generate_lease: true }])(
    "is replaced once it is revoked, with the role %j",
    async (role) => {
      await host.mountCa("pki", role);
      const steps = [() => host.pass(61), () => run(persist() + both()), async () => host.agent.reload()];
      await run(persist() + both(), 70);
      for (const [done, step] of steps.entries()) {
        expect(count("pki/issue/")).toBe(done + 1);
        await revoke();
        await step();
        await host.pass(1);
      }
      expect([count("pki/issue/"), host.states]).toEqual([4, { cert: "current" }]);
    },
  );

  it.each([{}, { no_store: true }])(
    "stays at a restart unless it is of another mount, with the role %j",
    async (role) => {
      for (const mount of ["pki", "pki-new"]) await host.mountCa(mount, role);
      for (const _ of [1, 2]) await run(both());
      await run(both("pki-new"));
      expect([count("pki/issue/"), certificate().issuer]).toEqual([1, "CN=pki-new"]);
    },
  );

  it.each([{}, { no_store: true }])("is replaced once its issuer is revoked, with the role %j", async (role) => {
    await host.mountCa("pki", role);
    await run(both());
    await host.ask("pki/issuer/default/revoke", {});
    await host.pass(61);
    expect(host.states).toEqual({ cert: "failing" });
    await host.ask("pki/root/rotate/internal", { common_name: "next", issuer_name: "second", key_type: "ec" });
    await host.ask("pki/config/issuers", { default: "second" });
    await host.pass(11);
    const { issuer, serialNumber } = certificate();
    await host.pass(61);
    expect([issuer, certificate().serialNumber, host.states]).toEqual(["CN=next", serialNumber, { cert: "current" }]);
  });

  it("is replaced on request, also if the cluster returns only later", async () => {
    await host.mountCa("pki");
    await run(both());
    const { serialNumber } = certificate();
    host.cutOff(true);
    host.agent.reissue();
    await host.pass(30);
    expect(host.states).toEqual({ cert: "stale" });
    host.cutOff(false);
    await host.pass(15);
    expect(certificate().serialNumber).not.toBe(serialNumber);
  });
});

describe("a credential without a lease", () => {
  const POLL = 'template_config { static_secret_render_interval = "2s" }\n';
  const signed = async (kind: "ed25519" | "rsa" | "ec", bits = 0): Promise<string> => {
    await host.ask("sys/mounts/ssh", { type: "ssh" });
    await host.ask("ssh/config/ca", { key_type: "ed25519", generate_signing_key: true });
    await host.ask("ssh/roles/user", { key_type: "ca", allow_user_certificates: true, allowed_users: "*", ttl: "60s" });
    return `secret "ssh/issue/user" "key_type=${kind}" "key_bits=${bits}" "valid_principals=app"`;
  };
  const kinds = {
    "a secret ID": async () => {
      await host.ask("auth/approle/role/r", { secret_id_ttl: "60s" });
      return 'secret "auth/approle/role/r/secret-id" ""';
    },
    "an SSH certificate for Ed25519": () => signed("ed25519"),
    "an SSH certificate for ECDSA": () => signed("ec"),
    "an SSH certificate for RSA": () => signed("rsa", 2048),
    "an identity token": async () => {
      await host.ask("identity/oidc/key/k", { algorithm: "ES256", allowed_client_ids: "*" });
      await host.ask("identity/oidc/role/r", { key: "k", ttl: "60s" });
      return 'secret "identity/oidc/token/r"';
    },
  };

  it.each(Object.entries(kinds))("such as %s is replaced when a third of its life is left", async (_name, prepare) => {
    const config = POLL + persist() + host.template("out", `{{ (${await prepare()}).Data | toJSON }}`);
    await run(config, 20);
    const first = host.read("out");
    await run(config, 13);
    expect([host.read("out"), host.states]).toEqual([first, { out: "current" }]);
    await host.pass(8);
    expect(host.read("out")).not.toBe(first);
  });

  it("such as a one-time password follows its period", async () => {
    await host.ask("sys/mounts/totp", { type: "totp" });
    await host.ask("totp/keys/k", { generate: true, issuer: "a", account_name: "b", exported: false });
    await run(host.template("out", '{{ (secret "totp/code/k").Data.code }}'), 95);
    expect([host.read("out"), count("totp/code/k")]).toEqual([(await host.ask("totp/code/k"))["code"], 5]);
  });
});

describe("a secret ID", () => {
  const ROLE = "auth/approle/role/r";
  const file = (call = 'secret-id" "'): string =>
    host.template("id", `{{ (secret "${ROLE}/${call}").Data.secret_id }}`);
  const destroy = (): Promise<unknown> => host.ask(`${ROLE}/secret-id/destroy`, { secret_id: host.read("id") });
  beforeEach(() => host.ask(ROLE, { secret_id_ttl: "1h" }));

  it("is replaced once it is destroyed, also while no agent ran", async () => {
    await run(persist() + file(), 70);
    const ids = new Set([host.read("id")]);
    for (const step of [() => host.pass(61), () => run(persist() + file())]) {
      await destroy();
      await step();
      ids.add(host.read("id"));
    }
    const issues = host.requests.filter((path) => path.endsWith("/secret-id")).length;
    expect([ids.size, issues, host.states]).toEqual([3, 3, { id: "current" }]);
  });

  it.each([
    ["without the right to look it up", 'secret-id" "', 1, `${ROLE}/secret-id-accessor/lookup`],
    ["if its uses are limited", 'secret-id" "num_uses=1', 0, "uses"],
    ["if it is custom", 'custom-secret-id" "secret_id=chosen', 0, "chosen"],
  ])("is unverified and stays, %s", async (_name, call, lookups, reason) => {
    await host.ask("sys/policies/acl/app", { policy: `path "${ROLE}/+" { capabilities = ["update"] }` });
    await run(file(call));
    const first = host.read("id");
    await destroy();
    await host.pass(130);
    expect([host.read("id"), host.states, host.health.healthy]).toEqual([first, { id: "unverified" }, true]);
    expect(count("accessor/lookup")).toBe(lookups);
    expect(host.health.templates[0]?.error).toContain(reason);
  });
});

describe("a KV secret", () => {
  it("is not current while it waits for the health check of the value before it", async () => {
    await run(`rollout { group = "g", min_healthy_time = "20s" }\n${host.template("a", value("a"))}`);
    const states = [];
    for (const next of ["second", "third"]) {
      await host.put("a", next);
      await host.pass(2);
      states.push([host.read("a"), host.states["a"]]);
    }
    expect(states).toEqual([
      ["second", "current"],
      ["second", "waiting"],
    ]);
  });

  it("shows in health while it is refused, and is current again once the right is back", async () => {
    await run(host.template("a", value("a")) + host.template("b", value("b")));
    await host.allow(["a"]);
    await host.put("a", "second");
    await host.pass(1);
    expect(host.states).toEqual({ a: "failing", b: "current" });
    await host.allow([]);
    await host.pass(7);
    expect([host.read("a"), host.health.healthy]).toEqual(["second", true]);
  });

  it("is found by a path with a doubled slash", async () => {
    await run(host.template("a", value("/a")));
    expect(host.read("a")).toBe("first");
  });
});
