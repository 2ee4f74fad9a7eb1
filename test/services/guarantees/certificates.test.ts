/** Renewed certificates in a whole server process with several workers. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { makeServerCertificates } from "@strongroom/cluster";
import { freePort } from "@strongroom/network/testing";
import { nodeEntropy } from "@strongroom/runtime/node";
import { afterEach, beforeEach, expect, it } from "vitest";
import { ServerProcess } from "./server-process.ts";

let server: ServerProcess;
let ports: readonly number[];

beforeEach(async () => {
  server = await ServerProcess.create();
  ports = [await freePort(), await freePort()];
});
afterEach(() => server.remove());

const file = (name: string): string => join(server.directory, name);

function renew(host: string): void {
  const { certPem, keyPem } = makeServerCertificates({ hosts: [host], nowMs: Date.now(), entropy: nodeEntropy });
  writeFileSync(file("tls.crt"), certPem);
  writeFileSync(file("tls.key"), keyPem);
}

function shownHost(port: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ port, host: "127.0.0.1", rejectUnauthorized: false, ALPNProtocols: ["h2", "http/1.1"] });
    socket.once("error", reject);
    socket.once("secureConnect", () => {
      resolve(String(socket.getPeerCertificate().subjectaltname).replace("DNS:", ""));
      socket.destroy();
    });
  });
}

/** Of several connections to each listener, which the kernel spreads over the workers. */
async function shownHosts(): Promise<readonly string[]> {
  const hosts: string[] = [];
  for (const port of ports) for (let i = 0; i < 8; i++) hosts.push(await shownHost(port));
  return [...new Set(hosts)];
}

/** A connection may be reset while workers are replaced. */
async function untilShown(host: string): Promise<void> {
  await expect.poll(shownHosts).toEqual([host]);
}

/** Starts the server with a certificate that it does not watch. Returns the root token. */
async function start(): Promise<string> {
  renew("first.example");
  const tls = { tls_cert_file: file("tls.crt"), tls_key_file: file("tls.key"), tls_auto_reload: false };
  const config = {
    listener: [{ tcp: { address: `127.0.0.1:${ports[0]}`, ...tls } }],
    grpc_listener: [{ tcp: { address: `127.0.0.1:${ports[1]}`, ...tls } }],
  };
  writeFileSync(file("tls.json"), JSON.stringify(config));
  expect(await server.start(`-config=${file("tls.json")}`)).toBe("running");
  const { rootToken } = await server.initialize();
  await untilShown("first.example");
  return rootToken;
}

it("all listeners serve a renewed certificate after SIGHUP, and the node stays unsealed", async () => {
  const rootToken = await start();
  writeFileSync(file("tls.crt"), "");
  process.kill(server.pid, "SIGHUP");
  await expect.poll(() => server.output).toContain("keeps its old certificate");
  expect(server.output).toContain(`tls_cert_file ${file("tls.crt")} contains no certificate`);
  expect(await shownHosts()).toEqual(["first.example"]);

  renew("second.example");
  process.kill(server.pid, "SIGHUP");
  await untilShown("second.example");
  expect((await server.call("GET", "auth/token/lookup-self", undefined, rootToken)).status).toBe(200);

  // Sealing starts other workers.
  await server.call("PUT", "sys/seal", {}, rootToken);
  await untilShown("second.example");
});

it("sys/config/reload reloads only the subsystem that it names, and reports a failure", async () => {
  const rootToken = await start();
  const reload = async (subsystem: string, token = rootToken): Promise<number> =>
    (await server.call("POST", `sys/config/reload/${subsystem}`, {}, token)).status;
  const levels = async (): Promise<unknown> =>
    (await server.call("GET", "sys/loggers", undefined, rootToken)).json["data"];
  expect([await reload("tls", "invalid"), await reload("license")]).toEqual([403, 404]);

  const configured = await levels();
  await server.call("POST", "sys/loggers", { level: "debug" }, rootToken);
  renew("second.example");
  expect(await reload("audit")).toBe(204);
  expect(await levels()).not.toEqual(configured);
  expect(await reload("log-level")).toBe(204);
  expect(await levels()).toEqual(configured);
  expect(await shownHosts()).toEqual(["first.example"]);
  expect(await reload("tls")).toBe(204);
  await untilShown("second.example");

  for (const name of ["tls.crt", "tls.json"]) writeFileSync(file(name), "{");
  expect([await reload("tls"), await reload("log-level")]).toEqual([400, 400]);
  expect(await shownHosts()).toEqual(["second.example"]);
});
