import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import { status } from "@grpc/grpc-js";
import { invalid } from "@strongroom/logical";
import { MIB, NO_BYTES } from "@strongroom/runtime";
import { nodeEntropy, nodeTimers } from "@strongroom/runtime/node";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { CallbackServer, type Route } from "./callback-server.ts";
import { MAX_MESSAGE_BYTES } from "./grpc-wire.ts";
import { createHostIdentity, PEER_NAME } from "./host-identity.ts";
import { UnaryClient } from "./unary-client.ts";

const host = createHostIdentity(nodeEntropy);
const plugin = createHostIdentity(nodeEntropy);

async function open(serve: Route[1], { key, certificate: cert } = plugin) {
  const folder = mkdtempSync(join(tmpdir(), "callback-"));
  const path = join(folder, "socket");
  const server = new CallbackServer({ ca: plugin.certificate, key: host.key, cert: host.certificate }, [
    ["/a/B", serve],
  ]);
  await server.listen(path);
  const target = { path, ca: host.certificate, key, cert, servername: PEER_NAME, ALPNProtocols: ["h2"] };
  const client = new UnaryClient(() => connect(target), nodeTimers);
  onTestFinished(() => {
    client.close();
    server.close();
    rmSync(folder, { recursive: true });
  });
  const call = (request: Uint8Array = NO_BYTES, method = "/a/B") => client.call(method, request, { timeoutMs: 60_000 });
  return { server, call };
}

describe("unary calls", () => {
  it("carry messages of any size up to the limit, and go on after a larger one", async () => {
    const { call } = await open(async (request) => request);
    await expect(call(Buffer.alloc(MAX_MESSAGE_BYTES + 1))).rejects.toMatchObject({ code: status.RESOURCE_EXHAUSTED });
    const messages = [0, 1, 16_379, 16_380, 5 * MIB].map((length) => Buffer.alloc(length, "abc"));
    const answers = await Promise.all(messages.map((message) => call(message)));
    expect(answers.map((answer, i) => answer.equals(messages[i] as Buffer))).not.toContain(false);
  });

  it("show only the message of a LogicalError", async () => {
    const serve = vi.fn().mockRejectedValueOnce(invalid("100% wrong: é\n")).mockRejectedValueOnce(new Error("private"));
    const { call } = await open(serve);
    await expect(call()).rejects.toThrow("100% wrong: é\n");
    await expect(call()).rejects.toThrow("the server cannot answer now");
    await expect(call(NO_BYTES, "/a/C")).rejects.toMatchObject({ code: status.UNIMPLEMENTED });
  });

  it("are not served for the certificate of another plugin", async () => {
    const serve = vi.fn();
    const { call } = await open(serve, createHostIdentity(nodeEntropy));
    await expect(call()).rejects.toMatchObject({ code: status.UNAVAILABLE });
    expect(serve).not.toHaveBeenCalled();
  });

  it("fail when the connection ends, and are not sent again", async () => {
    const serve = vi.fn(async () => {
      server.close();
      return NO_BYTES;
    });
    const { server, call } = await open(serve);
    await expect(call()).rejects.toMatchObject({ code: status.UNAVAILABLE });
    expect(serve).toHaveBeenCalledOnce();
  });
});
