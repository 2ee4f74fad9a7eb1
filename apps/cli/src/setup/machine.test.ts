import { hash } from "node:crypto";
import { once } from "node:events";
import { chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import type { Terminal } from "../input/terminal.ts";
import { layoutOf, provideFolder, writePhase } from "./layout.ts";
import { Machine } from "./machine.ts";
import { originOfConfig } from "./node-config.ts";
import { NodeProcess } from "./node-process.ts";
import type { NodeFlags } from "./node-questions.ts";

const TRANSIT = ["address=https://bao.test", "key_name=one"];
let root = "";
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "strongroom-machine-"));
  return () => rmSync(root, { recursive: true });
});

/** Returns a machine whose terminal gives these answers, and then empty lines. */
function machineWith(given: Partial<NodeFlags>, answers: string[] = []): Machine {
  const terminal = { out: () => {}, error: () => {}, ask: async () => answers.shift() ?? "" } as unknown as Terminal;
  const flags = { "tls-alt-name": [], "seal-option": [], yes: false, ...given } as NodeFlags;
  return new Machine({ terminal, layout: layoutOf(root), flags, readCa: () => undefined });
}

async function installed(given: Partial<NodeFlags>): Promise<Machine> {
  const machine = machineWith({ address: "127.0.0.1", yes: true, ...given });
  await machine.install(await machine.askChoices({ hasData: false }), []);
  return machine;
}

describe("Machine", () => {
  it.each([
    ["", ["setup-join.hcl"]],
    ['retry_join { leader_api_addr = "https://a:8200" }', ["join-token.required", "setup-join.hcl"]],
    ['restore { file = "/backup.snap" }', []],
  ])("forbids a second cluster, but no restore at start (%s)", (storage, files) => {
    const { config, data } = layoutOf(root);
    mkdirSync(config);
    const text = `api_addr = "https://a:8200"\nlistener "tcp" {}\nstorage "raft" { path = "${data}"\n${storage} }`;
    writeFileSync(join(config, "own.hcl"), text);
    const machine = machineWith({});
    machine.guardCluster();
    expect(machine.foundingGuards()).toEqual(files.map((name) => join(config, name)));
    expect(machine.node.joinFile !== undefined).toBe(files.length > 0);
  });

  it("knows its server from the first moment, and no other program with its number", async () => {
    const machine = await installed({});
    const launcher = join(root, "slow.js");
    writeFileSync(launcher, "setTimeout(() => {}, 60_000);");
    const start = NodeProcess.start.bind(NodeProcess);
    const spy = vi.spyOn(NodeProcess, "start");
    spy.mockImplementation((plan, options) => start(plan, { ...options, launcher }));
    onTestFinished(() => spy.mockRestore());
    machine.service.start();
    const next = machineWith({});
    await expect.poll(() => next.node.pid).toBe(spy.mock.results[0]?.value.pid);
    await next.stop();
    writeFileSync(join(root, "log/server.pid"), `${process.pid}\n`);
    expect(next.node.pid).toBeUndefined();
  });

  it("starts no server whose cluster port is taken, which would show only after the hand-over", async () => {
    const other = createServer().listen(0, "127.0.0.1");
    onTestFinished(() => void other.close());
    await once(other, "listening");
    const { port } = other.address() as AddressInfo;
    const machine = await installed({ address: `127.0.0.1:${port - 1}` });
    await expect(machine.connect()).rejects.toThrow(`127.0.0.1:${port}: address already in use`);
    expect(machine.node.pid).toBeUndefined();
  });

  it("lets the operator correct the answers of a run that has left no data", async () => {
    await installed({ unseal: "transit", "seal-option": TRANSIT });
    const answers = ["127.0.0.2", "", "key_name=two"];
    expect(await machineWith({}, answers).askChoices({ hasData: true })).toMatchObject({ name: "127.0.0.1" });
    expect(answers).toHaveLength(3);
    expect(await machineWith({}, answers).askChoices({ hasData: false })).toMatchObject({
      address: { host: "127.0.0.2" },
      seal: { type: "transit", settings: { address: "https://bao.test", key_name: "two" } },
    });
  });

  it("takes the configuration that an earlier release has written for its own", async () => {
    const { layout } = await installed({ "tls-alt-name": ["a.test"], unseal: "transit", "seal-option": TRANSIT });
    const file = join(layout.config, "strongroom.hcl");
    const [head = "", ...lines] = readFileSync(file, "utf8").split("\n");
    const body = lines.filter((line) => !line.includes("plugin")).join("\n");
    writeFileSync(file, `${head.replace(/\(\w+\)/, `(${hash("sha256", body).slice(0, 16)})`)}\n${body}`);
    expect(originOfConfig(layout)).toBe("setup");
    writeFileSync(join(root, "token"), "other");
    const changes = (given: Partial<NodeFlags>) => machineWith(given).isAskedToChange();
    expect(await changes({})).toBe(false);
    expect(await changes({ address: "127.0.0.1", "tls-alt-name": ["a.test"], "seal-option": TRANSIT })).toBe(false);
    expect(await changes({ address: "127.0.0.2" })).toBe(true);
    expect(await changes({ "seal-option": ["key_name=two"] })).toBe(true);
    expect(await changes({ "seal-option": [`token=@${join(root, "token")}`] })).toBe(true);
  });

  it("replaces the key of an interrupted run only until that has initialized a cluster", async () => {
    const withKey = (digit: string): Partial<NodeFlags> => {
      writeFileSync(join(root, digit), digit.repeat(64));
      const options = [`current_key=@${join(root, digit)}`, "current_key_id=one"];
      return { yes: true, unseal: "static", "seal-option": options };
    };
    const { layout } = await installed(withKey("a"));
    const confirm = async (digit: string): Promise<void> => {
      const machine = machineWith(withKey(digit));
      await machine.confirm(await machine.askChoices({ hasData: await machine.holdsData() }), [], []);
    };
    writePhase(layout, "begun");
    await confirm("b");
    mkdirSync(join(layout.data, "state-0-0"));
    await confirm("a");
    await expect(confirm("b")).rejects.toThrow("has another secret");
  });

  it("writes the files of a key service with absolute paths", async () => {
    const options = [...TRANSIT, "tls_ca_cert=ca.pem", "token=file://token"];
    const { node } = await installed({ unseal: "transit", "seal-option": options });
    expect(node.keyService?.settings).toMatchObject({
      key_name: "one",
      tls_ca_cert: resolve("ca.pem"),
      token: `file://${resolve("token")}`,
    });
  });
});

describe("provideFolder", () => {
  it("advises no chown for a folder to which another machine's server may write", () => {
    if (process.getuid?.() === 0) chownSync(root, 4711, 4711);
    expect(() => provideFolder(root, { uid: 4712, gid: 4712 })).toThrow(
      /^(?!.*chown).*the same number on all machines/,
    );
  });

  it("lets the server's user pass through new parents, whatever the umask", () => {
    mkdirSync(join(root, "old"), { mode: 0o700 });
    const before = process.umask(0o077);
    onTestFinished(() => void process.umask(before));
    provideFolder(join(root, "old/a/b/c"), undefined);
    const modes = ["old", "old/a", "old/a/b", "old/a/b/c"].map((name) => statSync(join(root, name)).mode & 0o777);
    expect(modes).toEqual([0o700, 0o755, 0o755, 0o700]);
  });
});
