import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import type { TLSSocket } from "node:tls";
import { KeyServiceSettings } from "@strongroom/cloud/key-service";
import { issue, serve, temporaryDirectory } from "@strongroom/network/testing";
import { silentLogger } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { awskmsKind } from "./awskms/awskms-kind.ts";
import type { KeyServiceKind } from "./key-service.ts";
import { transitKind } from "./transit/transit-kind.ts";

const TRANSIT = { token: "t", key_name: "k", disable_renewal: "true" };
const AWS = { kms_key_id: "k", region: "eu-west-1", access_key: "a", secret_key: "s" };

async function connect(kind: KeyServiceKind, given: Readonly<Record<string, string>>) {
  const time = new VirtualTime();
  const service = await kind.connect({
    settings: new KeyServiceSettings(given, {}),
    clock: time,
    timers: time,
    entropy: new SeededRandom(1),
    logger: silentLogger,
    startPkcs11Process: () => expect.unreachable(),
  });
  onTestFinished(() => service.close());
  return service;
}

describe("the connection to a key service", () => {
  it("presents a renewed client certificate with the next request, and trusts an intermediate CA", async () => {
    const root = issue("root");
    const [intermediate, directory] = [issue("intermediate", { issuer: root }), temporaryDirectory()];
    const clients: unknown[] = [];
    const { url } = await serve(
      ({ socket }, response) => {
        clients.push((socket as TLSSocket).getPeerX509Certificate()?.subject);
        response.end('{"data":{"ciphertext":"vault:v1:AA=="}}');
      },
      { ...issue("server", { issuer: intermediate }), ca: root.cert, requestCert: true },
    );
    const write = (name: string, text: string): string => {
      writeFileSync(join(directory, name), text);
      return join(directory, name);
    };
    const renew = (name: string) => {
      const { cert, key } = issue(name, { issuer: root });
      return { tls_client_cert: write("cert", cert), tls_client_key: write("key", key) };
    };
    const files = { ...renew("old"), tls_ca_cert: write("ca", intermediate.cert) };
    const service = await connect(transitKind, { ...TRANSIT, ...files, address: url });
    const encrypt = () => service.encrypt(new Uint8Array(32), AbortSignal.timeout(60_000));
    await encrypt();
    write("cert", issue("half-renewed", { issuer: root }).cert);
    await expect(encrypt()).rejects.toMatchObject({ problem: "unreachable" });
    renew("new");
    await encrypt();
    expect(clients).toEqual(["CN=old", "CN=new"]);
  });

  it.each([
    ["transit", transitKind, { ...TRANSIT, address: "https://kms.test" }],
    ["awskms", awskmsKind, { ...AWS, endpoint: "https://kms.test" }],
  ])("of the kind %s ends with the deadline behind a proxy that hangs", async (_name, kind, settings) => {
    const [deadline, closed] = [new AbortController(), Promise.withResolvers<void>()];
    const proxy = createServer((socket) => {
      socket.on("data", () => deadline.abort(new Error("too late")));
      socket.on("error", () => socket.destroy()).on("close", closed.resolve);
    });
    await once(proxy.listen(0, "127.0.0.1"), "listening");
    vi.stubEnv("HTTPS_PROXY", `127.0.0.1:${(proxy.address() as AddressInfo).port}`).stubEnv("NO_PROXY", "other.test");
    onTestFinished(() => {
      vi.unstubAllEnvs();
      proxy.close();
    });
    const service = await connect(kind, settings);
    await expect(service.encrypt(new Uint8Array(32), deadline.signal)).rejects.toMatchObject({
      problem: "unreachable",
      message: expect.stringContaining("too late"),
    });
    await closed.promise;
  });
});
