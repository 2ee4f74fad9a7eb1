import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { MemoryLogicalStorage } from "@strongroom/logical/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { ACME_SETTINGS } from "../config-row.ts";
import { validateHttp } from "./http-01.ts";

async function portAnswering(text: string): Promise<number> {
  const server = createServer((_request, response) => response.end(text));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

describe("validateHttp", () => {
  it("checks the address and connects to it directly, although the node has a proxy", async () => {
    vi.stubEnv("HTTP_PROXY", `127.0.0.1:${await portAnswering("proxy")}`).stubEnv("NO_PROXY", "other.test");
    onTestFinished(() => void vi.unstubAllEnvs());
    // Unlike a loopback address, 0.0.0.0 is not exempt from the proxy.
    const challenge = { type: "http-01", host: "0.0.0.0", token: "token", keyAuthorization: "proof" } as const;
    const settings = {
      ...ACME_SETTINGS.read(new MemoryLogicalStorage()),
      http_challenge_port: await portAnswering("proof"),
    };
    const signal = AbortSignal.timeout(50_000);
    await expect(validateHttp(challenge, { settings, signal })).rejects.toThrow("no address that may be validated");
    await validateHttp(challenge, { settings: { ...settings, challenge_permitted_ip_ranges: ["0.0.0.0"] }, signal });
  });
});
