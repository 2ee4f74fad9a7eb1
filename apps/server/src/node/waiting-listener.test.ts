import { HttpClient } from "@strongroom/network/http";
import { freePort, issue, textFrom } from "@strongroom/network/testing";
import { expect, it, onTestFinished } from "vitest";
import type { ListenerSettings } from "../settings/settings.ts";
import { WaitingListener } from "./waiting-listener.ts";

const listenersAt = (port: number) => [{ host: "127.0.0.1", port } as ListenerSettings];

it.each([
  [{ initialized: false, sealed: true }, 501, "uninitcode"],
  [{ initialized: true, sealed: true, data_damaged: true }, 503, "sealedcode"],
  [{ initialized: true, sealed: false, data_damaged: true }, 503, "haunhealthycode"],
] as const)("a node with %j answers %i, which only %s overrides", async (health, status, parameter) => {
  const port = await freePort();
  const listener = new WaitingListener(listenersAt(port), health);
  onTestFinished(() => listener.close());
  await listener.open("wait");
  const send = async (path: string, method = "GET") => {
    const response = await fetch(`http://127.0.0.1:${port}/v1/${path}`, { method });
    return [response.status, await response.json()];
  };
  expect(await send("sys/health")).toMatchObject([status, health]);
  for (const name of ["uninitcode", "sealedcode", "haunhealthycode"])
    expect((await send(`sys/health?${name}=200`))[0]).toBe(name === parameter ? 200 : status);
  expect(await send("sys/init")).toEqual([200, { initialized: health.initialized }]);
  expect(await send("sys/init", "PUT")).toEqual([503, { errors: ["wait"] }]);
});

it("refuses clients without a trusted certificate if the listener requires one", async () => {
  const [port, ca, client] = [await freePort(), issue("ca"), new HttpClient()];
  const { cert: certPem, key: keyPem } = issue("server", { issuer: ca });
  const tls = { certPem, keyPem, clientCaPem: ca.cert, requireClientCert: true };
  const listener = new WaitingListener([{ host: "127.0.0.1", port, tls } as ListenerSettings]);
  onTestFinished(() => listener.close());
  onTestFinished(() => client.close());
  await listener.open("wait");
  const askWith = (identity = {}) =>
    textFrom(client, `https://127.0.0.1:${port}/v1/sys/init`, { tls: { ca: ca.cert, ...identity } });
  await expect(askWith()).rejects.toThrow();
  await expect(askWith(issue("stranger"))).rejects.toThrow();
  expect(await askWith(issue("client", { issuer: ca }))).toBe('200 {"initialized":false}');
});

it("frees an address that it has not begun to listen on", async () => {
  const listeners = listenersAt(await freePort());
  const [first, second] = [new WaitingListener(listeners), new WaitingListener(listeners)];
  onTestFinished(() => second.close());
  void first.open("wait");
  first.close();
  await expect(second.open("wait")).resolves.toBeUndefined();
});
