import { describe, expect, it } from "vitest";
import { callerSettings } from "./caller-settings.ts";
import type { Connection } from "./connection.ts";

/** The settings that a request asks for before it connects. */
function tlsFor(url: string, trust: Partial<Connection>) {
  const address = new URL(url);
  const connection = { address, caCertificates: [], skipVerify: false, ...trust } as Connection;
  return callerSettings(connection).tls?.(address, new AbortController().signal);
}

describe.each([{ caCertificates: ["pem"] }, { caFingerprint: "ab" }])("a command with %j", (trust) => {
  it("sends nothing to another machine over plain HTTP", async () => {
    await expect(tlsFor("http://node.test:8200", trust)).rejects.toThrow(
      "use https:// in the address http://node.test:8200",
    );
  });

  it("still reaches an agent on this machine", async () => {
    await expect(tlsFor("http://127.0.0.1:8100", trust)).resolves.toBeDefined();
  });
});
