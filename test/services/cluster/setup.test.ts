/** `strongroom setup` with custodians. The tests share their machines, and run in order. `test/long/install` has systemd. */
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { ServerApi } from "@strongroom/cli";
import { holdsEntries } from "@strongroom/cluster";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { exampleOf } from "../docs/guide.ts";
import { portBlock } from "../port-block.ts";
import { clientOf, PASSWORD, setupSite, sharesIn } from "./setup-site.ts";

const basePort = portBlock({ nodes: 3 });
const { at, stop, setUp, setUpHere, filesWith } = setupSite();
const address = async (node: number) => `-address=127.0.0.1:${(await basePort()) + 10 * node}`;
const FLAGS = "-admin=Ana -custodians=Ana,Bo,Chen -member-unseal -tls-alt-name=vault.test -yes";
let shares: string[] = [];
let printed = "";
let admin: Awaited<ReturnType<typeof clientOf>>;

/** Answers the prompts for a password and for shares. */
function custodians(given = shares) {
  const left = [...given];
  return { typed: (question: string) => (question.startsWith("Share") ? (left.shift() ?? "") : PASSWORD) };
}

describe("setup on the first machine", { timeout: 180_000 }, () => {
  it.each([
    ["-address=0.0.0.0", "all interfaces"],
    ["-address=a/b", "Invalid -address"],
    ["-key-shares=2 -key-threshold=3", "-key-threshold"],
    ["-backups=relative", "absolute path"],
    ["-backups=s3://b", "a bucket's name has"],
    ["-backups=s3://backups -s3-region=a/b", "a region is a name"],
    ["-backups=s3://backups -s3-endpoint=ftp://127.0.0.1", "Invalid bucket for backups"],
    ["-backups=s3://backups -s3-secret-key-file=-", "needs -s3-key-id"],
    ["-s3-endpoint=http://127.0.0.1:1", "-s3-endpoint needs -backups=s3://"],
    [`-backups=${at("a/data/backups")}`, "in the data directory"],
    ["-audit-file=/dev/stdout", "belongs to the system"],
    ["-admin=a/b", "administrator's name"],
    ["-join-ttl=1h", "from 1s to 10m"],
    ["-unseal=magic", "Invalid -unseal"],
    ["-unseal=static -seal-option current_key=abc", "is a secret"],
    ["-join -admin=ana", "is for the first machine"],
    ["-join -restore=x", "is for the first machine"],
    ["-restore=x -admin=ana", "is for a new cluster"],
    ["-restore=-", "Standard input is for the shares"],
    [`-restore=${at("missing")}`, "Cannot read"],
    ["-accept-unsigned", "needs -restore"],
    ["-until=1h", "needs -restore"],
  ])("refuses %s before it changes anything", async (flags, reason) => {
    const refused = await setUpHere("a", `${await address(0)} -yes ${flags}`, custodians());
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining(reason) });
    expect(existsSync(at("a"))).toBe(false);
  });

  it("writes no share into a file, and needs someone who takes them", async () => {
    const intoFile = await setUpHere("a", `${await address(0)} ${FLAGS}`, { ...custodians(), outputIsFile: true });
    expect(intoFile.err).toContain("Standard output is a file");
    expect((await setUpHere("a", await address(0), custodians())).err).toContain("Give -yes");
    expect(existsSync(at("a"))).toBe(false);
  });

  it("refuses to run twice at once", async () => {
    const typing = Promise.withResolvers<string>();
    let isAsked = false;
    const typed = () => {
      isAsked = true;
      return typing.promise;
    };
    const first = setUpHere("a", `${await address(0)} ${FLAGS}`, { typed });
    await expect.poll(() => isAsked).toBe(true);
    expect((await setUpHere("a", FLAGS)).err).toContain("Another set-up is running");
    typing.resolve("short");
    expect((await first).err).toContain("at least 12 characters");
  });

  it("asks at a terminal, and stores nothing until the shares are handed over", async () => {
    // Each question gets its default, and the last one no confirmation.
    const { code, out, err } = await setUpHere("a", await address(0), { ...custodians(), answer: "" });
    expect([code, err]).toEqual([1, expect.stringContaining("The shares were not handed over")]);
    for (const question of ["How do restarts unseal?", "PGP keys", "Place for backups", "first administrator"])
      expect(err).toContain(question);
    expect(out).toMatch(/Reached at +https:\/\/127.0.0.1:\d+ .*\n +Listens at +127.0.0.1:/);
    shares = sharesIn(out);
    expect(shares).toHaveLength(5);
    expect(readdirSync(at("a/backups"))).toEqual([]);
  });

  it("begins its empty cluster again, and then resumes after an interruption at each write", async () => {
    const abandoned = shares;
    const interrupted = new Set<string>();
    const rootTokens = new Set<string>();
    const send = Reflect.get(ServerApi.prototype, "send");
    const spy = vi.spyOn(ServerApi.prototype, "send").mockImplementation(async function (this: ServerApi, request) {
      const response = await send.call(this, request);
      if (typeof response.json?.["root_token"] === "string") rootTokens.add(response.json["root_token"]);
      // The test above stops at init.
      const isExempt = request.method !== "POST" || request.path === "sys/init";
      if (isExempt || interrupted.has(request.path)) return response;
      interrupted.add(request.path);
      throw new Error("interrupted");
    });
    onTestFinished(() => spy.mockRestore());
    const first = await setUpHere("a", FLAGS, custodians());
    expect(first.out, first.err).toContain("Discard the empty cluster");
    shares = sharesIn(first.out);
    expect((await setUpHere("a", FLAGS, custodians(abandoned))).code).toBe(2);
    expect((await setUpHere("a", FLAGS, custodians([]))).err).toContain("needs 2 different shares");
    let result = first;
    // A terminal asks again after a mistyped share, another cluster's, and the same one in another spelling.
    const [one = "", two = ""] = shares;
    const typos = ["x!", abandoned[0] ?? "", one, Buffer.from(one, "base64").toString("hex"), two];
    while (result.err.endsWith("interrupted\n")) {
      result = await setUpHere("a", FLAGS, { ...custodians(typos), answer: "", outputIsFile: true });
      expect(sharesIn(result.out)).toEqual([]);
      // A wrong share must not leave a ceremony that blocks the next run.
      if (interrupted.size === 3) await setUpHere("a", FLAGS, custodians([shares[0] ?? "", abandoned[0] ?? ""]));
    }
    expect(result, result.err).toMatchObject({ code: 0 });
    expect([...interrupted]).toEqual(
      expect.arrayContaining([
        "sys/unseal",
        "sys/ceremony/generate-root",
        "sys/mounts/secret",
        "auth/token/revoke-self",
      ]),
    );
    printed = result.out;
    expect(result.err).toContain("standard output is a file, and gets the join lines");
    expect(filesWith([...shares, ...rootTokens, PASSWORD])).toEqual([]);
  });

  it("leaves TLS, a KV mount, audit, backups, an administrator and no root token, and names the open conditions", async () => {
    admin = await clientOf(printed);
    expect(printed).toMatch(/VAULT_ADDR=https:.*\[warning\] backup_shares_disk/s);
    expect(await admin("kv put secret/app user=alice")).toMatchObject({ code: 0 });
    await expect.poll(() => readFileSync(at("a/log/audit.log"), "utf8")).toContain("secret/data/app");
    const kinds = [/^log-/, /^marks-/, /-original\.timeline$/, /\.snap$/].map((kind) => expect.stringMatching(kind));
    expect(readdirSync(at("a/backups"))).toEqual(expect.arrayContaining(kinds));
    const accessors = JSON.parse((await admin("list -format=json auth/token/accessors")).out);
    for (const accessor of accessors)
      expect((await admin(`token lookup -accessor ${accessor}`)).out).not.toContain("root");
    expect((await admin("operator member-unseal -field=enabled")).out).toContain("true");
    expect((await admin("read -field=options sys/auth/userpass")).out).toContain("password_change");
    // These names stay free for a move from Vault.
    for (const path of ["sys/policies/acl/admin", "identity/group/name/admins"])
      expect(await admin(`read ${path}`)).toMatchObject({ code: 2, err: expect.stringContaining("No value found") });
  });

  it("changes nothing on a finished machine", async () => {
    const again = await setUpHere("a", `${await address(0)} ${FLAGS}`);
    expect(again).toMatchObject({ code: 0, out: expect.stringContaining("set up already"), err: "" });
    expect(again.out).toContain("were not applied: -custodians, -member-unseal, -admin.");
    expect((await setUpHere("a", await address(1))).err).toContain("To change its settings, edit");
  });

  it("warns the only administrator who offboards herself, and the custodians get back in", async () => {
    const command = /"strongroom (ceremony [^"]+)"/.exec((await admin("offboard ana")).err)?.[1] ?? "";
    const started = admin(command, { typed: shares[0] ?? "" });
    await expect.poll(async () => (await admin("operator generate-root -status")).out).toMatch(/Started +true/);
    await admin("operator generate-root -", { input: shares[1] ?? "" });
    expect((await started).out).toContain("Root Token: ");
  });
});

describe("setup -join", { timeout: 180_000 }, () => {
  const line = (n: number) => printed.match(/srsetup\.\S+/g)?.[n] ?? "";
  const voters = async () => (await admin("operator raft list-peers")).out.match(/^127\S+ +\S+ +\S+ +\w+ +\w+/gm);

  it("refuses a damaged line and an expired one", async () => {
    expect((await setUpHere("b", "-join", { typed: line(0).slice(0, -3) })).err).toContain("incomplete");
    const [prefix, facts = "", ...rest] = line(0).split(".");
    const other = Buffer.from(Buffer.from(facts, "base64url").toString().replace("/log", "/lof")).toString("base64url");
    expect((await setUpHere("b", "-join", { typed: [prefix, other, ...rest].join(".") })).err).toContain("mistyped");
    const { out: short, err } = await admin("setup join-line -join-ttl=1s", { outputIsFile: true });
    expect(err).toContain("standard output is a file");
    await expect.poll(Date.now, { timeout: 10_000 }).toBeGreaterThan(Date.now() + 1000);
    const refused = await setUp("b", `-join ${await address(1)}`, short);
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining("The join line has expired") });
  });

  it("names an address at which the leader cannot reach it, and the same line works afterwards", async () => {
    const [wrong, right] = [await address(2), await address(1)];
    const failed = await setUp("b", `-join ${wrong} ${right.replace("address", "listen")} -timeout=2s`, line(0));
    expect(failed.err).toContain(`does not reach this node at 127.0.0.1:${(await basePort()) + 21}`);
    expect(await voters()).toEqual(expect.arrayContaining([expect.stringMatching(/ false +\S+$/)]));
    const joined = await setUp("b", `-join ${right}`, line(0));
    expect(joined, joined.out + joined.err).toMatchObject({ code: 0, out: expect.stringContaining("voting member") });
    expect(joined.out).toContain(/STRONGROOM_CA_FINGERPRINT=\w+/.exec(printed)?.[0] ?? "the first machine's CA");
    await expect.poll(voters).toEqual(Array(2).fill(expect.stringMatching(/ true +false$/)));
    expect(readFileSync(at("b/config/strongroom.hcl"), "utf8")).toContain('["vault.test"]');
    expect(filesWith([line(0).replace(/.*srjoin/, "")])).toEqual([]);
    expect((await setUpHere("b", "-join", { typed: line(1) })).out).toContain("no join line was read");
  });

  it("keeps a first node that gets a line of its own cluster after a failed join", async () => {
    writeFileSync(at("a/config/setup-phase"), "joining\n");
    const identity = readFileSync(at("a/data/identity.json"), "utf8");
    const { out, err } = await setUpHere("a", "-join", { typed: line(1) });
    expect(out, err).toContain("voting member");
    expect(readFileSync(at("a/data/identity.json"), "utf8")).toBe(identity);
    expect(await admin(`operator raft snapshot save ${at("later.snap")}`)).toMatchObject({ code: 0 });
  });

  it("refuses a line that a finished join has spent", async () => {
    expect((await setUp("c", `-join ${await address(2)}`, line(0))).err).toContain("another node has joined with it");
  });
});

describe("setup on a machine with a past", { timeout: 180_000 }, () => {
  it("takes empty storage for lost data, on the first machine and on one that has joined", async () => {
    for (const machine of ["b", "a"]) {
      await stop(machine);
      renameSync(at(machine, "data"), at(machine, "lost"));
      expect(await holdsEntries(at(machine, "lost"))).toBe(true);
      expect(readFileSync(at(machine, "config/setup-join.hcl"), "utf8")).toContain("join_file");
      const refused = await setUpHere(machine, FLAGS, custodians());
      expect(refused).toMatchObject({ code: 1, out: "", err: expect.stringContaining("setup -restore=BACKUP") });
      expect(existsSync(at(machine, "data"))).toBe(false);
    }
  });

  it("restores a backup on a new machine, and resumes only with the same one", async () => {
    onTestFinished(() => stop("e"));
    const flags = `${await address(0)} -restore=${at("later.snap")}`;
    expect((await setUp("e", flags)).err).toContain("needs 2 different shares");
    expect((await setUpHere("e", `-restore=${at("a/backups")}`)).err).toContain("has another backup");
    for (const other of [FLAGS, "-join"]) expect((await setUpHere("e", other)).err).toContain("has begun to restore");
    const { code, out, err } = await setUpHere("e", flags, custodians());
    expect([code, out.match(/srsetup\./g)?.length], out + err).toEqual([3, 2]);
    expect(out).toContain("] restore_unreconciled");
    expect(out).toContain(/STRONGROOM_CA_FINGERPRINT=\w+/.exec(printed)?.[0] ?? "the old cluster's CA");
    expect(readFileSync(at("e/config/strongroom.hcl"), "utf8")).toContain('["vault.test"]');
    expect((await admin("kv get -field=user secret/app")).out).toContain("alice");
    expect((await setUpHere("e", flags)).err).toContain("has the data of a node");
    expect(filesWith(shares)).toEqual([]);
  });

  it("restores the newest moment of a folder with the command of the guide", async () => {
    onTestFinished(() => stop("f"));
    renameSync(at("a/backups"), at("a/rescued"));
    const example = exampleOf("operate/disaster.md", { "/mnt/backups": at("a/rescued") });
    const restore = /-restore=\S+/.exec(example)?.[0];
    const { code, out, err } = await setUpHere("f", `${await address(0)} ${restore}`, custodians());
    const moment = /Replayed its log up to (\S+Z)/.exec(err)?.[1] ?? "the restored moment";
    expect([code, out], err).toEqual([3, expect.stringContaining(moment)]);
    expect((await admin("kv get -field=user secret/app")).out).toContain("alice");
    // The schedule's own folder has the old cluster's past again.
    expect(readdirSync(at("a/backups"))).toEqual(expect.arrayContaining(readdirSync(at("a/rescued"))));
    expect((await admin("audit search -path=sys/storage/raft/snapshot-auto/config/main")).out).toContain("root");
    for (const step of [`reconcile -lost-at=${moment}`, "release -force"]) {
      expect(await admin(`operator raft hold ${step}`)).toMatchObject({ code: 0 });
    }
  });

  it("never touches data that it has not set up", async () => {
    mkdirSync(at("d"));
    renameSync(at("a/lost"), at("d/data"));
    const before = readdirSync(at("d/data"));
    for (const flags of [FLAGS, "-join"]) expect((await setUpHere("d", flags)).err).toContain("has not set up");
    expect([readdirSync(at("d")), readdirSync(at("d/data"))]).toEqual([["data"], before]);
  });

  it("never changes a configuration that someone has edited", async () => {
    rmSync(at("a/config/setup-phase"));
    const file = at("a/config/strongroom.hcl");
    const edited = `${readFileSync(file, "utf8")}workers = 1\n`;
    writeFileSync(file, edited);
    expect((await setUpHere("a", `${await address(1)} ${FLAGS}`)).err).toContain("Leave out -address");
    expect(readFileSync(file, "utf8")).toBe(edited);
  });
});
