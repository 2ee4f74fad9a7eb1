import { freePort } from "@strongroom/network/testing";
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

it("frees an address that it has not begun to listen on", async () => {
  const listeners = listenersAt(await freePort());
  const [first, second] = [new WaitingListener(listeners), new WaitingListener(listeners)];
  onTestFinished(() => second.close());
  void first.open("wait");
  first.close();
  await expect(second.open("wait")).resolves.toBeUndefined();
});
