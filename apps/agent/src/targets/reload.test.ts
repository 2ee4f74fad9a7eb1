import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { requestReload, signalByName } from "./reload.ts";

describe("signalByName", () => {
  it("signals the process of that name, and not its child of the same name", async () => {
    const name = `app-${crypto.randomUUID()}`;
    // Both end when their input closes.
    const worker = 'process.on("SIGUSR2", () => console.log("worker")).stdin.resume(); console.log("ready")';
    const master = `const worker = child_process.spawn(process.execPath, ["-e", ${JSON.stringify(worker)}],
        { argv0: "${name}", stdio: ["pipe", "inherit", "inherit"] });
      process.on("SIGUSR2", () => { console.log("master"); worker.stdin.end(); });`;
    const child = spawn(process.execPath, ["-e", master], { argv0: `/usr/bin/${name}` });
    onTestFinished(() => void child.kill("SIGKILL"));
    await once(child.stdout, "data");
    expect([signalByName(`${name}-other`, "SIGUSR2"), signalByName(name, "SIGUSR2")]).toEqual([false, true]);
    expect(String(Buffer.concat(await child.stdout.toArray()))).toBe("master\n");
  });
});

describe("requestReload", () => {
  async function application(listener: RequestListener) {
    const server = createServer(listener);
    await once(server.listen(0, "127.0.0.1"), "listening");
    const close = () => server.close().closeAllConnections();
    onTestFinished(close);
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/reload?token=hidden`;
    const timers = new VirtualTime();
    const reload = (isStarting = false) =>
      requestReload(
        { kind: "http", url, method: "POST", timeoutMs: 1000 },
        { timers, stopped: new AbortController().signal, isStarting },
      );
    return { server, close, timers, reload };
  }

  it("fails for any status but 2xx, and names no more of the URL than its origin", async () => {
    const statuses = [204, 302, 500];
    const seen: string[] = [];
    const { reload } = await application(({ method, url }, response) => {
      seen.push(`${method} ${url}`);
      response.writeHead(statuses.shift() ?? 200, { location: "/other" }).end();
    });
    await reload();
    await expect(reload()).rejects.toThrow(/^the reload at http:\/\/127.0.0.1:\d+ answered 302$/);
    await expect(reload(true)).rejects.toThrow("answered 500");
    expect(seen).toEqual(Array(3).fill("POST /reload?token=hidden"));
  });

  it("accepts an application that does not listen only at the start", async () => {
    const { close, reload } = await application(() => undefined);
    close();
    await reload(true);
    await expect(reload()).rejects.toThrow("refuses connections");
  });

  it("gives up at its timeout", async () => {
    const { server, timers, reload } = await application(() => undefined);
    const failed = expect(reload(true)).rejects.toThrow("did not answer in time");
    await once(server, "request");
    timers.advance(1000);
    await failed;
  });
});
