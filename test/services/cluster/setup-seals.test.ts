/** `strongroom setup` with a key service, with shares that are encrypted to their custodians, and as Docker Compose runs it. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { Gpg } from "@strongroom/seal/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { argumentsOf, exampleOf } from "../docs/guide.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { portBlock } from "../port-block.ts";
import { clientOf, PASSWORD, setupSite, sharesIn } from "./setup-site.ts";

const basePort = portBlock({ nodes: 5 });
const { at, stop, setUp, setUpHere, filesWith } = setupSite();
const KEY = "5a".repeat(32);

describe("setup with a key service", { timeout: 180_000 }, () => {
  let flags = "";
  let printed = "";

  it("encrypts each share to its custodian, and does not discard a cluster that someone has used", async () => {
    const gpg = new Gpg();
    onTestFinished(() => gpg.close());
    for (const name of ["ana", "bo", "chen"]) writeFileSync(at(`${name}.asc`), gpg.createKey(name));
    const example = exampleOf("operate/production.md", {
      "sudo ": "",
      "node-0.example.org": `LocalHost:${await basePort()}`,
      "awskms -seal-option kms_key_id=alias/strongroom":
        "static -seal-option current_key=- -seal-option current_key_id=one",
      "ana.asc,bo.asc,chen.asc": ["ana", "bo", "chen"].map((name) => at(`${name}.asc`)).join(),
      "s3://backups/production": at("backups"),
    });
    flags = argumentsOf(example).slice(1).join(" ");
    const typed = (question: string) => (question.startsWith("current_key") ? KEY : PASSWORD);
    const unconfirmed = await setUpHere("a", flags, { typed, answer: "", outputIsFile: true });
    expect(unconfirmed.err).toContain("not handed over");
    expect(readFileSync(at("a/config/strongroom.hcl"), "utf8")).toMatch(
      /"https:\/\/localhost:.*"file:.*seal-current_key"/s,
    );

    // The second run begins again, although the key service has unsealed the first one's cluster.
    const second = await setUpHere("a", flags, { typed, answer: "" });
    expect(second.out).toContain("Discard the empty cluster");
    const shares = sharesIn(second.out).map((text) => String(gpg.decrypt(Buffer.from(text, "base64"))));
    expect(shares).toEqual(Array(3).fill(expect.stringMatching(/^[0-9a-f]+$/)));

    const environment = {
      VAULT_ADDR: `https://localhost:${await basePort()}`,
      VAULT_CACERT: at("a/data/https-ca.crt"),
    };
    const command = (line: string, options = {}) => run(line.split(" "), { ...options, environment });
    await expect.poll(async () => (await command("status")).code, { timeout: 60_000 }).toBe(0);
    const started = command("ceremony start generate-root -with-share", { typed: shares[0] });
    await expect.poll(async () => (await command("operator generate-root -status")).out).toMatch(/Started +true/);
    await command("operator generate-root -", { input: shares[1] });
    const token = /Root Token: (\S+)/.exec((await started).out)?.[1] ?? "";

    const resumed = await setUpHere("a", `${flags} -yes`, { typed, environment: { VAULT_TOKEN: token } });
    expect(resumed, resumed.err).toMatchObject({ code: 0, out: expect.not.stringContaining("Discard") });
    expect((await run(["token", "lookup"], { environment: { ...environment, VAULT_TOKEN: token } })).code).toBe(2);
    expect(filesWith([...shares, token])).toEqual([]);
    printed = resumed.out;
  });

  it("invites the administrator, and lets a node join that unseals itself after a restart", async () => {
    const environment = { VAULT_CACERT: at("a/data/https-ca.crt"), HOME: at("a") };
    const typed = [/https:\S+#\S+/.exec(printed)?.[0] ?? "", PASSWORD];
    const accepted = await run(["invite", "accept"], { environment, typed: () => typed.shift() ?? PASSWORD });
    expect(accepted, accepted.err).toMatchObject({ code: 0 });
    const line = /srsetup\.\S+/.exec(printed)?.[0] ?? "";
    expect(Buffer.from(line.split(".")[1] ?? "", "base64url").toString()).not.toContain(KEY);
    const joined = await setUp("b", `-join -address=127.0.0.1:${(await basePort()) + 10}`, line);
    expect(joined, joined.out + joined.err).toMatchObject({ code: 0 });
    await stop("b");
    await setUp("b", "");
    const admin = await clientOf(printed);
    const unsealed = async () => (await admin("operator raft list-peers")).out.match(/ true +false /g);
    await expect.poll(unsealed, { timeout: 60_000 }).toHaveLength(2);
    await admin(`operator raft snapshot save ${at("saved.snap")}`);
  });

  it("says so if the key service would not unseal a node that has joined", async () => {
    onTestFinished(async () => void (await Promise.all([stop("a"), stop("b"), stop("c")])));
    const line = printed.match(/srsetup\.\S+/g)?.[1] ?? "";
    const flags = `-join -address=127.0.0.1:${(await basePort()) + 40} -seal-option current_key=-`;
    const joined = await setUp("c", flags, line, "6b".repeat(32));
    expect(joined, joined.out + joined.err).toMatchObject({
      code: 3,
      out: expect.stringContaining("] key_service_failing"),
    });
  });

  it("restores with the key service, and takes an administrator's login in place of recovery keys", async () => {
    onTestFinished(() => stop("d"));
    const restore = `-restore=${at("saved.snap")} -nodes=2 -address=localhost:${await basePort()}`;
    const first = await setUp("d", `${restore} -seal-option current_key=- -seal-option current_key_id=one`, KEY);
    expect(first.err).toContain("needs 2 different shares");
    const token = (await (await clientOf(printed))("token create -field=token")).out.trim();
    const { out, err } = await setUpHere("d", restore, { environment: { VAULT_TOKEN: token } });
    expect(out.match(/srsetup\./g), out + err).toHaveLength(1);
  });
});

describe("setup with the configurations of Docker Compose", { timeout: 180_000 }, () => {
  it("uses the servers that run, and joins the others through their files", async () => {
    for (const id of ["node-0", "node-1"]) {
      const port = (await basePort()) + (id === "node-0" ? 20 : 30);
      const shown = readFileSync(join(import.meta.dirname, `../../../packaging/compose/${id}.json`), "utf8");
      const own = shown
        .replaceAll(/(?:node-\d|0\.0\.0\.0):820(\d)/g, (_, offset) => `127.0.0.1:${port + Number(offset)}`)
        .replace("/var/lib/strongroom", at(id, "data"))
        .replace("/run/strongroom", at());
      mkdirSync(at(id, "config"), { recursive: true });
      writeFileSync(at(id, "config/node.json"), own);
      const server = spawn(process.execPath, [STRONGROOM, "server", `-config=${at(id, "config")}`], {
        stdio: ["ignore", "pipe", "ignore"],
      });
      const exited = once(server, "exit");
      onTestFinished(async () => {
        server.kill("SIGKILL");
        await exited;
      });
      await once(server.stdout, "data");
    }
    const environment = { STRONGROOM_JOIN_FILES: at("join-node-1") };
    const result = await setUpHere("node-0", "-yes -admin=ana", { typed: PASSWORD, environment });
    expect(result, result.out + result.err).toMatchObject({
      code: 0,
      out: expect.stringContaining("which stays as it is"),
    });
    const admin = await clientOf(result.out);
    const unsealed = async () => (await admin("operator raft list-peers")).out.match(/ true +false /g);
    await expect.poll(unsealed, { timeout: 60_000 }).toHaveLength(2);
    expect(filesWith(["srjoin."])).toEqual([]);
  });
});
