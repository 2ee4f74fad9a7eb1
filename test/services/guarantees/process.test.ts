/** Promises of docs/guarantees.md that only a whole server process can keep. */
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readdirSync, readFileSync, renameSync, writeSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { decodeJoinToken } from "@strongroom/cluster";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { filesWith } from "../live-files.ts";
import { ServerProcess, STRONGROOM } from "./server-process.ts";

let server: ServerProcess;

beforeEach(async () => {
  server = await ServerProcess.create();
});

afterEach(() => server.remove());

describe("a server", () => {
  it("does not start on a damaged log, says what to do, and does not change the log", async () => {
    expect(await server.start()).toBe("running");
    await server.initialize();
    await server.stop("SIGKILL");
    const segment = join(server.dataDirectory, "wal", "0000000000000001.wal");
    const file = openSync(segment, "r+");
    // In the first records, which later ones confirm.
    writeSync(file, Uint8Array.of(readFileSync(segment).readUInt8(200) ^ 0xff), 0, 1, 200);
    closeSync(file);
    const damaged = readFileSync(segment);
    expect(await server.start()).toBe(1);
    expect(server.output).toMatch(/is damaged/);
    expect(server.output).toMatch(/cannot take part in the cluster/);
    expect(readFileSync(segment).equals(damaged)).toBe(true);
  });

  it("does not start under its old identity if its log is missing", async () => {
    expect(await server.start()).toBe("running");
    await server.initialize();
    await server.stop("SIGKILL");
    renameSync(join(server.dataDirectory, "wal"), join(server.directory, "wal-elsewhere"));
    expect(await server.start()).toBe(1);
    expect(server.output).toMatch(/identity of a member but no log/);
  });

  it("restarts as the same node, sealed and with all acknowledged writes, whatever join token it is given", async () => {
    expect(await server.start()).toBe("running");
    const { rootToken, share } = await server.initialize();
    await server.call("PUT", "sys/mounts/kv", { type: "kv", options: { version: "2" } }, rootToken);
    for (let i = 0; i < 20; i++) await server.call("PUT", `kv/data/${i}`, { data: { i } }, rootToken);
    await server.stop("SIGKILL");
    expect(await server.start("-join=srjoin.anything")).toBe("running");
    expect(server.output).toMatch(/ignoring the join token: this node is already a member/);
    expect((await server.call("GET", "kv/data/0", undefined, rootToken)).status).toBe(503);
    await server.call("PUT", "sys/unseal", { key: share });
    for (let i = 0; i < 20; i++)
      expect((await server.call("GET", `kv/data/${i}`, undefined, rootToken)).json).toMatchObject({
        data: { data: { i } },
      });
  });

  it("stops in order, however many signals it gets", async () => {
    expect(await server.start()).toBe("running");
    // A pending request when the next signal arrives.
    const request = connect(Number(new URL(server.address).port), "127.0.0.1");
    request.on("error", () => {});
    request.write("PUT /v1/sys/init HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n{");
    await server.call("GET", "sys/seal-status");
    expect(await server.stop("SIGTERM", 3)).toBe(0);
    request.destroy();
  });

  it("uses a join token if it was never initialised, and can start again after a wrong one", async () => {
    expect(await server.start()).toBe("running");
    await server.stop();
    expect(await server.start("-join=srjoin.anything")).toBe(1);
    expect(server.output).toMatch(/has no data; it joins another cluster instead/);
    expect(await server.start()).toBe("running");
    expect((await server.call("GET", "sys/init")).json).toEqual({ initialized: false });
  });

  it("explains that its address is in use, the development server too", async () => {
    const { hostname, port } = new URL(server.address);
    const other = createServer((socket) => socket.destroy());
    // Like another server, which shares the port among its workers.
    other.listen({ port: Number(port), host: hostname, reusePort: true });
    await once(other, "listening");
    try {
      expect(await server.start()).toBe(1);
      expect(server.output).toMatch(/address already in use/);
      const args = [STRONGROOM, "server", "-dev", `-dev-listen-address=${hostname}:${port}`];
      const env = { ...process.env, TMPDIR: server.directory };
      const { status, stderr } = spawnSync(process.execPath, args, {
        env,
        encoding: "utf8",
        timeout: 30_000,
        killSignal: "SIGKILL",
      });
      expect([status, stderr]).toEqual([1, expect.stringContaining("address already in use")]);
      expect(readdirSync(server.directory).filter((name) => name.startsWith("strongroom-dev-"))).toEqual([]);
    } finally {
      other.close();
    }
  });

  it("stores the secret of a join token in no file", async () => {
    expect(await server.start()).toBe("running");
    const { rootToken } = await server.initialize();
    const { json } = await server.call("PUT", "sys/storage/raft/join-token", {}, rootToken);
    const { token } = json["data"] as { readonly token: string };
    const { id, secret } = decodeJoinToken(token);
    expect(filesWith(server.dataDirectory, [token, id, secret])).toEqual([]);
  });

  it("reveals no credentials of its environment, such as a proxy's (CVE-2020-13223)", async () => {
    const names = ["HTTPS_PROXY", "HTTP_PROXY", "https_proxy", "ALL_PROXY", "VAULT_TOKEN"];
    for (const name of names) vi.stubEnv(name, `http://user:canary-${name}@proxy.example:8080`);
    try {
      expect(await server.start("-log-level=debug")).toBe("running");
      const { rootToken } = await server.initialize();
      await server.call("GET", "sys/nothing", undefined, rootToken);
      await server.call("GET", "secret/data/x", undefined, "hvs.unknown");
      await server.stop();
    } finally {
      vi.unstubAllEnvs();
    }
    expect(server.output).not.toContain("canary");
  });

  it("responds to the seal request, then replaces every worker that had keys", async () => {
    expect(await server.start()).toBe("running");
    const { rootToken, share } = await server.initialize();
    const before = workerThreads(server.pid);
    expect(before).toHaveLength(2);
    expect((await server.call("PUT", "sys/seal", {}, rootToken)).status).toBe(204);
    const ages = () => workerThreads(server.pid).map((id) => (before.includes(id) ? "old" : "new"));
    await expect.poll(ages).toEqual(["new", "new"]);
    await expect.poll(() => server.call("GET", "sys/seal-status")).toMatchObject({ status: 200 });
    await server.call("PUT", "sys/unseal", { key: share });
    expect((await server.call("GET", "auth/token/lookup-self", undefined, rootToken)).status).toBe(200);
  });
});

/** The ids of the process's request workers, from their names in the kernel's thread list. */
function workerThreads(pid: number): string[] {
  const tasks = `/proc/${pid}/task`;
  return readdirSync(tasks).filter((id) => {
    try {
      return readFileSync(join(tasks, id, "comm"), "utf8").trim() === "worker-thread";
    } catch {
      // It has ended since the list was read.
      return false;
    }
  });
}
