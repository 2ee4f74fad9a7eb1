import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { status } from "@grpc/grpc-js";
import { issue, temporaryDirectory } from "@strongroom/network/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { StrongroomClient } from "./client.ts";
import type { CallError } from "./errors.ts";
import { auth } from "./session/login-methods.ts";
import { Refusal, startFakeNode } from "./testing/fake-node.ts";
import type { ConnectOptions } from "./types.ts";

const POLL = { timeout: 30_000 };

/** The files lie in the client's home, and the node has a certificate of `ca`. */
async function start(options: (home: string) => ConnectOptions) {
  const [home, ca] = [temporaryDirectory(), issue("ca")];
  const node = await startFakeNode(issue("node", { issuer: ca }));
  onTestFinished(() => node.close());
  const write = (name: string, text: string): void => writeFileSync(join(home, name), text);
  write("ca", ca.cert);
  write(".vault-token", "first");
  const client = await StrongroomClient.connect(
    { address: node.address, discover: false, retry: { maxTries: 2 }, ...options(home) },
    { environment: { HOME: home, VAULT_CACERT: join(home, "ca") } },
  );
  onTestFinished(() => client.close());
  const get = () =>
    client
      .kv("secret")
      .get("a")
      .then(
        () => "served",
        (error: CallError) => error.subcode ?? error.code,
      );
  return { node, ca, write, get };
}

describe("a running client", () => {
  it("names an untrusted certificate, and is served once its file has the new CA", async () => {
    const { node, ca, write, get } = await start(() => ({}));
    expect(await get()).toBe("served");
    const next = issue("next");
    node.close();
    const restarted = await startFakeNode(issue("node", { issuer: next }), Number(node.address.split(":")[1]));
    onTestFinished(() => restarted.close());
    await expect.poll(get, POLL).toBe("untrusted");
    write("ca", ca.cert + next.cert);
    await expect.poll(get, POLL).toBe("served");
  });

  it("takes a new token from the file of its login, while the old one is valid", async () => {
    const { node, write, get } = await start((home) => ({ auth: auth.token({ file: join(home, ".vault-token") }) }));
    write(".vault-token", "second");
    await expect.poll(() => get().then(() => node.tokens.at(-1)), POLL).toBe("second");
  });

  it.each([
    [undefined, ["first", "second"]],
    ["given", ["given"]],
  ])("reads the stored token again after a refusal, only if it has used that one (%s)", async (token, sent) => {
    const { node, write, get } = await start(() => ({ token }));
    const ended = Object.assign(new Refusal(status.PERMISSION_DENIED, "permission_denied"), {
      message: "permission denied",
    });
    node.script = [() => Promise.reject(ended), () => undefined];
    write(".vault-token", "second");
    await get();
    expect(node.tokens).toEqual(sent);
  });
});
