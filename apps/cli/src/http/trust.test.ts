import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { issue, serve, temporaryDirectory } from "@strongroom/network/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { run } from "../testing/harness.ts";

const root = issue("root");
const intermediate = issue("intermediate", { issuer: root });

async function read(environment: Readonly<Record<string, string>>): Promise<string> {
  const identity = issue("server", { issuer: intermediate });
  const tls = { key: identity.key, cert: identity.cert + intermediate.cert };
  const { url } = await serve((_request, response) => response.end('{"data":{"v":"read"}}'), tls);
  const { out, err } = await run(["read", "-field=v", "a"], {
    environment: { VAULT_ADDR: url, ...environment },
  });
  return out + err;
}

function fileWith(pem: string): string {
  const path = join(temporaryDirectory(), "ca.pem");
  writeFileSync(path, pem);
  return path;
}

describe("the server's certificate", () => {
  it("may come from an intermediate CA in VAULT_CACERT", async () => {
    expect(await read({ VAULT_CACERT: fileWith(intermediate.cert) })).toBe("read");
  });

  it("is refused with what is wrong with the given CA", async () => {
    expect(await read({ VAULT_CACERT: fileWith(issue("other").cert) })).toContain(
      "The CA that you gave has not issued",
    );
    expect(await read({ VAULT_CACERT: fileWith(root.key) })).toContain("holds no certificate");
  });

  it("is not left to the system's authorities if VAULT_CAPATH is empty", async () => {
    expect(await read({ VAULT_CAPATH: temporaryDirectory() })).toContain("There is no CA certificate in");
  });

  it("may come from an authority of the system, unless a CA is given", async () => {
    expect(await read({})).toContain("cannot be trusted");
    vi.stubEnv("SSL_CERT_FILE", fileWith(root.cert));
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(await read({})).toBe("read");
    for (const pem of ["", issue("other").cert]) expect(await read({ VAULT_CACERT: fileWith(pem) })).not.toBe("read");
  });
});
