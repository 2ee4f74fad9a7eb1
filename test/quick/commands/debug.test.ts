import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

/** The node is the first of three members. The second is another site, and the third has no address. */
async function open() {
  const [site, other] = [await Site.open(), await Site.open()];
  const { cluster } = site.node;
  const [first] = cluster.summary.members;
  const addresses = { "node-1": site.address, "../second": other.address, third: "" };
  const members = Object.entries(addresses).flatMap(([name, apiAddress], index) =>
    first ? { ...first, nodeId: index + 1, leader: index === 0, name, apiAddress } : [],
  );
  cluster.summary = { ...cluster.summary, members };
  return site;
}

describe("debug", () => {
  it("collects from every member, keeps tokens and options out, and names what is missing", async () => {
    const site = await open();
    await site.write("sys/mounts/team", { type: "kv", description: "free text", config: { max_lease_ttl: "1h" } });
    const running = site.run("debug -duration=1h -compress=false -output=~/bundle");
    await expect.poll(() => site.node.logs.listeners.size).toBe(1);
    site.node.logs.write(`a line with hvs.${"x".repeat(24)}`);
    // The line has arrived before the response to a later request.
    await site.run("status");
    process.listeners("SIGINT").at(-1)?.("SIGINT");
    expect(site.shown(await running)).toMatchInlineSnapshot(`
      "! Collecting for 1h. Ctrl-C ends this early.
      ! Incomplete: members/2-third/: the member has no HTTPS address
      Success! The bundle is in ~/bundle"
    `);
    const folder = join(site.folder, "bundle");
    const text = (name: string) => readFileSync(join(folder, name), "utf8");
    const names = readdirSync(folder, { recursive: true, encoding: "utf8" }).sort();
    const files = names.filter((name) => statSync(join(folder, name)).isFile());
    expect(files).toMatchInlineSnapshot(`
      [
        "cluster/audit.json",
        "cluster/auth.json",
        "cluster/autopilot.json",
        "cluster/diagnose.json",
        "cluster/members.json",
        "cluster/mounts.json",
        "cluster/raft.json",
        "index.json",
        "members/1-.._second/config.json",
        "members/1-.._second/host_info.json",
        "members/1-.._second/metrics.json",
        "members/1-.._second/requests.json",
        "members/1-.._second/server.log",
        "members/1-.._second/server_status.json",
        "node/config.json",
        "node/host_info.json",
        "node/metrics.json",
        "node/requests.json",
        "node/server.log",
        "node/server_status.json",
      ]
    `);
    expect(JSON.parse(text("index.json")).files).toEqual(files.filter((name) => name !== "index.json"));
    expect(new Set(["", ...names].map((name) => statSync(join(folder, name)).mode & 0o077))).toEqual(new Set([0]));
    expect(text("node/server.log")).toBe("a line with [redacted]\n");
    expect(JSON.parse(text("cluster/mounts.json"))["team/"]).toEqual({
      type: "kv",
      accessor: expect.any(String),
      local: false,
      seal_wrap: false,
      config: { default_lease_ttl: 0, max_lease_ttl: 3600 },
    });
    expect(JSON.parse(text("node/server_status.json"))).toMatchObject([{ value: { seal: { sealed: false } } }]);
  });

  it("writes an archive of the chosen targets, and says once what the token may not read", async () => {
    const site = await Site.open();
    const token = await site.token("narrow", { "sys/config/state/sanitized": "read sudo" });
    const line = "debug -duration=1s -target=config -target=cluster -output=~/bundle";
    expect(await site.session({ line, token }, line)).toMatchInlineSnapshot(`
      "$ debug -duration=1s -target=config -target=cluster -output=~/bundle
      ! Collecting for 1s. Ctrl-C ends this early.
      ! Incomplete: cluster/audit.json and 6 more: 1 error occurred: * permission denied (status 403)
      Success! The bundle is in ~/bundle.tar.gz
      $ debug -duration=1s -target=config -target=cluster -output=~/bundle
      ! ~/bundle.tar.gz exists already. Choose another -output.
      exit 1"
    `);
    const path = join(site.folder, "bundle.tar.gz");
    const archive = gunzipSync(readFileSync(path));
    expect([statSync(path).mode & 0o777, archive.length % 512, archive.subarray(-1024).some(Boolean)]).toEqual([
      0o600,
      0,
      false,
    ]);
    expect(
      archive
        .toString()
        .match(/(?<=strongroom-debug\/)[\w/.]+/g)
        ?.sort(),
    ).toMatchInlineSnapshot(`
      [
        "cluster/diagnose.json",
        "index.json",
        "node/config.json",
      ]
    `);
  });

  it("refuses bad flags before the period begins", async () => {
    const site = await Site.open();
    const flags = ["-target=secrets", "-duration=25h", "-interval=10ms", "-output=~/missing/bundle.tgz"];
    expect(await site.session(...flags.map((flag) => `debug ${flag}`))).toMatchInlineSnapshot(`
      "$ debug -target=secrets
      ! There is no target "secrets". Use cluster, config, host, log, metrics, requests, server-status.
      exit 1
      $ debug -duration=25h
      ! Invalid value "25h" for flag -duration: use a duration from 1s to 24h0m0s, such as 90s.
      exit 1
      $ debug -interval=10ms
      ! Invalid value "10ms" for flag -interval: use a duration from 1s to 24h0m0s, such as 90s.
      exit 1
      $ debug -output=~/missing/bundle.tgz
      ! Cannot write ~/missing/bundle.tgz: ENOENT: no such file or directory, access '~/missing'
      exit 1"
    `);
  });
});
