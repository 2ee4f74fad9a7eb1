/** `strongroom agent` as a process, with a real server and PostgreSQL. */
import { createDecipheriv, createPublicKey, diffieHellman, generateKeyPairSync, hkdfSync, sign } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { createServer as createHttpServer, request } from "node:http";
import { connect, createServer, type Socket } from "node:net";
import { run } from "@strongroom/cli/testing";
import { freePort } from "@strongroom/network/testing";
import { describe, expect, it } from "vitest";
import { type AgentProcess, template } from "./agent-process.ts";
import { AgentWorld, LISTENER, SINK } from "./agent-world.ts";

const world = new AgentWorld();
const PERSIST = 'cache {\n persist "file" {\n path = "cache"\n key_file = "key"\n }\n}\n';
const OPTIONS = { concurrent: true, timeout: 120_000 };

async function health(agent: AgentProcess): Promise<{ status: number; templates: { state: string }[] }> {
  const response = await fetch(`${agent.url}/agent/v1/health`);
  return { ...((await response.json()) as { templates: [] }), status: response.status };
}

function lookUp(token: string): Promise<Record<string, string>> {
  return world.server.ask("GET", "auth/token/lookup-self", undefined, token);
}

describe("templates", OPTIONS, () => {
  it("share one credential, and a changed KV secret or a crash issues no other", async (context) => {
    const scene = await world.scene(context);
    const both = template("b", `${scene.credential} ${scene.value}`, 'command = "cat b >> runs; echo >> runs"');
    const config = scene.login() + PERSIST + template("deep/a", scene.credential, 'perms = "0600"') + both;
    const agent = await scene.start(config).ready();
    const credential = agent.read("deep/a");
    const { ino } = statSync(scene.path("deep/a"));
    await scene.put("second");
    await agent.until(() => agent.read("runs") === `${credential} first\n${credential} second\n`);
    await agent.stop("SIGKILL");
    const again = await scene.start(config).ready();
    expect(again.read("b")).toBe(`${credential} second`);
    expect(statSync(scene.path("deep/a"))).toMatchObject({ ino, mode: 0o100600 });
    expect(await scene.users()).toEqual([credential.split(" ")[0]]);
    expect(agent.log + again.log + again.read("cache/strongroom-agent-cache")).not.toContain(credential.split(" ")[1]);
    expect(await again.stop()).toBe(0);
  });

  it("get a new user before the old token ends", async (context) => {
    const scene = await world.scene(context, { token: { token_ttl: "6s", token_max_ttl: "12s" } });
    const agent = await scene.start(scene.login(SINK) + template("db", scene.credential)).ready();
    const [token, first] = [agent.read("sink"), agent.read("db")];
    await agent.until(() => agent.read("db") !== first);
    expect(await scene.users()).toContain(first.split(" ")[0]);
    expect(agent.read("sink")).not.toBe(token);
    await agent.until(async () => !(await scene.users()).includes(first.split(" ")[0]));
  });

  it("keep their files, token and lease through an outage", async (context) => {
    const scene = await world.scene(context);
    const sockets = new Set<Socket>();
    const state = { isAway: false, refused: 0 };
    const relay = createServer((client) => {
      const server = connect(Number(new URL(world.server.address).port), "127.0.0.1");
      for (const socket of [client, server])
        sockets.add(socket.on("error", () => {}).on("close", () => client.destroy()));
      client.pipe(server).pipe(client);
      if (state.isAway && ++state.refused) server.destroy();
    }).listen(await freePort(), "127.0.0.1");
    context.onTestFinished(() => void relay.close());
    await new Promise((resolve) => relay.once("listening", resolve));
    const address = `http://127.0.0.1:${(relay.address() as { port: number }).port}`;
    const agent = await scene
      .start(scene.login(SINK, { address }) + template("db", `${scene.credential} ${scene.value}`))
      .ready();
    const [token, first] = [agent.read("sink"), agent.read("db")];
    state.isAway = true;
    for (const socket of sockets) socket.destroy();
    await scene.put("second");
    await agent.until(() => state.refused > 6);
    expect(agent.read("db")).toBe(first);
    state.isAway = false;
    await agent.until(() => agent.read("db") === first.replace(/first$/, "second"));
    expect(agent.read("sink")).toBe(token);
  });

  it("go on while one is denied and a command fails, and health shows both", async (context) => {
    const scene = await world.scene(context);
    const denied = template("denied", `${scene.credential}{{ secret "secret/denied" }}`);
    const failing = template(
      "failing",
      scene.value,
      'exec { command = ["sh", "-c", "echo >> tries; test -e mended"] }',
    );
    const agent = scene.start(scene.login() + LISTENER + denied + failing + template("good", scene.value));
    await agent.until(() => agent.read("tries").length >= 3);
    await scene.put("second");
    await agent.until(() => agent.read("good") === "second");
    expect(await health(agent)).toMatchObject({
      status: 503,
      templates: [{ state: "failing" }, { state: "failing" }, { state: "current" }],
    });
    expect(await (await fetch(`${agent.url}/agent/v1/metrics?format=prometheus`)).text()).toContain(
      "strongroom_agent_templates_failing 2\n",
    );
    writeFileSync(scene.path("mended"), "");
    await agent.until(async () => (await health(agent)).templates[1]?.state === "current");
    expect(await scene.users()).toHaveLength(1);
    expect(existsSync(scene.path("denied"))).toBe(false);
  });

  it("end the agent with exit_on_retry_failure, unless they have error_fatal = false", async (context) => {
    const scene = await world.scene(context);
    const head = `${scene.login()}template_config { exit_on_retry_failure = true }\n`;
    const mistake = '{{ index "a" 5 }}';
    expect(await scene.start(head + template("out", mistake)).exited).toBe(1);
    const agent = scene.start(`log_level = "debug"\n${head}${template("out", mistake, "error_fatal = false")}`);
    await agent.until(() => agent.log.includes("attempt=3"));
    expect(await agent.stop()).toBe(0);
  });

  it("run one command after a certificate and its key are both written, and keep them at a restart", async (context) => {
    const scene = await world.scene(context);
    await world.server.ask("POST", "sys/mounts/pki", { type: "pki" });
    await world.server.ask("POST", "pki/root/generate/internal", { common_name: "root", key_type: "ec" });
    await world.server.ask("POST", "pki/roles/web", { allow_any_name: true, key_type: "ec" });
    const part = (name: string): string =>
      template(
        name,
        `{{ with pkiCert "pki/issue/web" "common_name=a.test" "ttl=1h" }}{{ .${name} }}{{ end }}`,
        'command = "cat Cert Key >> loaded"',
      );
    const config = scene.login() + part("Cert") + part("Key");
    const agent = await scene.start(config).ready();
    const pair = agent.read("Cert") + agent.read("Key");
    expect(createPublicKey(agent.read("Cert")).equals(createPublicKey(agent.read("Key")))).toBe(true);
    await agent.stop();
    const again = await scene.start(config).ready();
    expect([agent.read("Cert") + agent.read("Key"), agent.read("loaded")]).toEqual([pair, pair]);
    again.signal("SIGUSR2");
    await again.until(() => again.read("loaded").split("PRIVATE KEY").length === 5);
    expect(again.read("loaded")).toBe(pair + again.read("Cert") + again.read("Key"));
  });

  it("wait for quiet, keep a backup, signal a process, and read their source again on SIGHUP", async (context) => {
    const scene = await world.scene(context);
    writeFileSync(scene.path("source"), scene.value);
    const settings =
      'source = "source"\n destination = "out"\n backup = true\n wait = "3s:30s"\n signal { name = "SIGUSR1" }';
    const script = "trap 'cat out >> seen' USR1; : > started; while :; do sleep 0.1; done";
    const agent = await scene
      .start(`${scene.login()} template {\n ${settings}\n}\n exec { command = ["sh", "-c", "${script}"] }`)
      .ready();
    await agent.until(() => existsSync(scene.path("started")));
    for (const value of ["second", "third"]) await scene.put(value);
    await agent.until(() => agent.read("seen") !== "");
    expect([agent.read("seen"), agent.read("out.bak")]).toEqual(["third", "first"]);
    writeFileSync(scene.path("source"), `new ${scene.value}`);
    agent.signal("SIGHUP");
    await agent.until(() => agent.read("out") === "new third");
  });
});

describe("exit_after_auth", OPTIONS, () => {
  it("ends after all files and slow commands, with the injector's JSON from a variable", async (context) => {
    const scene = await world.scene(context);
    const names = ["a", "b", "c", "d", "e"];
    const config = {
      auto_auth: {
        method: {
          type: "approle",
          mount_path: "auth/approle",
          config: { role_id_file_path: "role-id", secret_id_file_path: "secret-id" },
        },
        sink: [{ type: "file", config: { path: "sink" } }],
      },
      exit_after_auth: true,
      pid_file: "pid",
      template: names.map((name) => ({
        destination: name,
        contents: scene.credential,
        left_delimiter: "{{",
        command: `sleep 0.3; printf ${name} >> done`,
      })),
      template_config: { exit_on_retry_failure: true },
    };
    const environment = {
      VAULT_CONFIG: btoa(JSON.stringify(config)),
      VAULT_ADDR: `http://127.0.0.1:${await freePort()},${world.server.address}`,
    };
    const agent = scene.start("", { flags: [], environment });
    expect(await agent.exited, agent.log).toBe(0);
    expect(agent.read("done")).toBe("abcde");
    expect(await scene.users()).toEqual([agent.read("e").split(" ")[0]]);
    expect(await lookUp(agent.read("sink"))).toMatchObject({ policies: ["app", "default"] });
    expect([agent.read("pid"), agent.read("secret-id")]).toEqual(["", ""]);
  });

  it.for([
    ["a syntax error", "{{ with secret }", "", "cannot be used"],
    ["a missing key", "{{ .Missing.key }}", "error_on_missing_key = true", "the template for out failed"],
    ["a failed command", "text", 'command = "exit 3"', "the command exited with 3"],
    ["a command that hangs", "text", 'command = "sleep 100"\n command_timeout = "200ms"', "timed out"],
  ] as const)("fails on %s", async ([, contents, more, reason], context) => {
    const scene = await world.scene(context);
    const agent = scene.start(scene.login() + template("out", contents, more), {
      flags: ["-config=agent.hcl", "-exit-after-auth"],
    });
    expect(await agent.exited).toBe(1);
    expect(agent.log).toContain(reason);
  });
});

describe("exec", OPTIONS, () => {
  it("ends the whole process group before the next start, and exits as the program does", async (context) => {
    const scene = await world.scene(context);
    const serve = `process.on("SIGTERM", () => {});
      require("http").createServer((q, s) => q.url === "/end" ? process.exit(7) : s.end(process.env.VALUE)).listen(${await freePort()}, "127.0.0.1", function () { console.log("serves at", this.address().port) });`;
    writeFileSync(scene.path("serve.cjs"), serve);
    const exec = `exec {\n command = ["${process.execPath} serve.cjs; exit $?"]\n stop_timeout = "500ms"\n}`;
    const agent = await scene
      .start(`${scene.login()} env_template "VALUE" { contents = ${JSON.stringify(scene.value)} }\n${exec}`)
      .logged("serves at");
    const url = `http://127.0.0.1:${/serves at (\d+)/.exec(agent.log)?.[1]}`;
    await scene.put("second");
    await agent.until(() => agent.log.split("serves at").length === 3);
    expect(await (await fetch(url)).text()).toBe("second");
    await fetch(`${url}/end`).catch(() => {});
    expect(await agent.exited).toBe(7);
  });

  it("is not called current while it must not be restarted for a new value", async (context) => {
    const scene = await world.scene(context);
    const variable = `env_template "VALUE" { contents = ${JSON.stringify(scene.value)} }\n`;
    const exec = 'exec { command = ["sleep", "600"], restart_on_secret_changes = "never" }';
    const agent = await scene.start(scene.login() + LISTENER + variable + exec).ready();
    const isReported = async (version: string): Promise<boolean> =>
      JSON.stringify(await world.server.ask("GET", `sys/consumers/secret/${scene.name}`)).includes(
        `"version":"${version}"`,
      );
    const state = async (): Promise<string | undefined> => (await health(agent)).templates[0]?.state;
    await agent.until(() => isReported("1"));
    await scene.put("second");
    await agent.until(async () => (await state()) === "waiting");
    expect([await isReported("1"), (await health(agent)).status]).toEqual([true, 200]);
    await scene.put("first");
    await agent.until(() => isReported("3"));
    expect(await state()).toBe("current");
  });
});

describe("auto_auth", OPTIONS, () => {
  it("reaches the cluster through the proxy of VAULT_PROXY_ADDR, also for the clients of its listener", async (context) => {
    const scene = await world.scene(context);
    const { port } = new URL(world.server.address);
    const proxy = createHttpServer(({ method, headers, url = "" }, response) => {
      const { pathname, search } = new URL(url);
      const onward = request({ host: "127.0.0.1", port, method, headers, path: pathname + search }, (reply) =>
        reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)),
      );
      response.req.pipe(onward.on("error", () => response.destroy()));
    }).listen(await freePort(), "127.0.0.1");
    context.onTestFinished(() => proxy.close().closeAllConnections());
    await once(proxy, "listening");
    const environment = { VAULT_PROXY_ADDR: `http://127.0.0.1:${(proxy.address() as { port: number }).port}` };
    const login = scene.login("", { address: `http://127.0.0.1:${await freePort()}` });
    const config = `${login}${LISTENER}api_proxy {}\n${template("out", scene.value)}`;
    const agent = await scene.start(config, { environment }).ready();
    expect([agent.read("out"), (await fetch(`${agent.url}/v1/sys/health`)).status]).toEqual(["first", 200]);
  });

  it.for([
    ["a sink", SINK, ""],
    ["the cache", "", PERSIST],
  ] as const)("resumes with the token in %s after a wrapped secret ID was used", async ([, sink, cache], context) => {
    const scene = await world.scene(context);
    const path = `auth/approle/role/${scene.name}/secret-id`;
    const wrap = async (): Promise<void> => {
      const headers = { "x-vault-token": "root", "x-vault-wrap-ttl": "5m" };
      const response = await fetch(`${world.server.address}/v1/${path}`, { method: "POST", headers });
      writeFileSync(
        scene.path("wrapped"),
        ((await response.json()) as { wrap_info: { token: string } }).wrap_info.token,
      );
    };
    const files = `role_id_file_path = "role-id", secret_id_file_path = "wrapped", secret_id_response_wrapping_path = "${path}"`;
    const config =
      scene.login(sink, { method: `method "approle" { config = { ${files} } }` }) +
      cache +
      template("out", scene.value);
    const agent = await scene.start(config).logged("'wrapped'");
    await wrap();
    await (await agent.ready()).stop();
    expect(existsSync(scene.path("wrapped"))).toBe(false);
    await scene.put("second");
    expect((await scene.start(config).ready()).read("out")).toBe("second");
  });

  it("wraps and encrypts for sinks, reports readiness, and revokes at shutdown", async (context) => {
    const scene = await world.scene(context);
    const sinks = `revoke_on_shutdown = true\n sinks {
      sink { type = "file", wrap_ttl = "1m", config = { path = "wrapped", mode = 0600 } }
      sink { type = "file", dh_type = "curve25519", dh_path = "public", derive_key = true, aad = "extra", config = { path = "sealed" } }
    }`;
    const agent = await scene
      .start(`${scene.login(sinks)} ready_file = "ready"`)
      .logged("waits for the client's public key");
    expect((await run(["agent", "ready", scene.path("ready")])).code).toBe(1);
    const { publicKey, privateKey } = generateKeyPairSync("x25519");
    const own = Buffer.from(`${publicKey.export({ format: "jwk" }).x}`, "base64url");
    writeFileSync(scene.path("public"), JSON.stringify({ curve25519_public_key: own.toString("base64") }));
    await agent.until(async () => (await run(["agent", "ready", scene.path("ready")])).code === 0);
    const envelope = JSON.parse(readFileSync(scene.path("sealed"), "utf8")) as Record<string, string>;
    const part = (name: string): Buffer => Buffer.from(`${envelope[name]}`, "base64");
    const [peer, payload] = [part("curve25519_public_key"), part("encrypted_payload")];
    const shared = diffieHellman({
      privateKey,
      publicKey: createPublicKey({ format: "jwk", key: { kty: "OKP", crv: "X25519", x: peer.toString("base64url") } }),
    });
    const [salt = own, info = own] = [own, peer].sort((a, b) => a.compare(b));
    const decipher = createDecipheriv(
      "aes-256-gcm",
      Buffer.from(hkdfSync("sha256", shared, salt, info, 32)),
      part("nonce"),
    );
    decipher.setAAD(Buffer.from("extra")).setAuthTag(payload.subarray(-16));
    const token = Buffer.concat([decipher.update(payload.subarray(0, -16)), decipher.final()]).toString();
    const wrapping = (JSON.parse(agent.read("wrapped")) as { token: string }).token;
    expect(await world.server.ask("POST", "sys/wrapping/unwrap", {}, wrapping)).toEqual({ token });
    expect(statSync(scene.path("wrapped")).mode & 0o777).toBe(0o600);
    await lookUp(token);
    await agent.stop();
    await expect(lookUp(token)).rejects.toThrow("403");
  });

  it("wraps the login itself with the method's wrap_ttl", async (context) => {
    const scene = await world.scene(context);
    const method =
      'method { type = "approle", wrap_ttl = 60, config = { role_id_file_path = "role-id", secret_id_file_path = "secret-id" } }';
    const agent = await scene.start(scene.login(SINK, { method })).ready();
    expect(JSON.parse(agent.read("sink"))).toMatchObject({ ttl: 60, creation_path: "auth/approle/login" });
    expect(await agent.stop()).toBe(0);
  });

  it("logs in with each new jwt in a namespace, and exits on a refusal with exit_on_err", async (context) => {
    const scene = await world.scene(context);
    const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    const { name } = scene;
    await world.server.ask("POST", `sys/namespaces/${name}`, {});
    await world.server.ask("POST", `${name}/sys/auth/ci`, { type: "jwt" });
    await world.server.ask("POST", `${name}/sys/mounts/kv`, { type: "kv" });
    await world.server.ask("POST", `${name}/kv/app`, { value: "of the tenant" });
    await world.server.ask("POST", `${name}/sys/policies/acl/app`, {
      policy: 'path "kv/app" { capabilities = ["read"] }',
    });
    await world.server.ask("POST", `${name}/auth/ci/config`, {
      jwt_validation_pubkeys: [publicKey.export({ type: "spki", format: "pem" })],
    });
    await world.server.ask("POST", `${name}/auth/ci/role/app`, {
      role_type: "jwt",
      user_claim: "sub",
      bound_subject: "job",
      token_policies: "app",
    });
    const writeJwt = (jti: string): void => {
      const iat = Math.floor(Date.now() / 1000);
      const signed = [{ alg: "RS256" }, { sub: "job", jti, iat, exp: iat + 600 }]
        .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
        .join(".");
      const signature = sign("sha256", Buffer.from(signed), privateKey).toString("base64url");
      writeFileSync(scene.path("jwt"), `${signed}.${signature}`);
    };
    writeJwt("first");
    const method = `method "jwt" {\n mount_path = "auth/ci"\n namespace = "${name}"\n exit_on_err = true\n config = { path = "jwt", role = "app" }\n}`;
    const config =
      scene.login("enable_reauth_on_new_credentials = true", { method }) +
      template("out", '{{ with secret "kv/app" }}{{ .Data.value }}{{ end }}');
    const agent = await scene.start(config).ready();
    expect(agent.read("out")).toBe("of the tenant");
    writeJwt("second");
    await agent.until(() => agent.log.split("authentication successful").length === 3);
    await agent.stop();
    const again = scene.start(config);
    expect(await again.exited).toBe(1);
    expect(again.log).toContain("the login failed");
  });
});
