import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryDirectory } from "@strongroom/network/testing";
import { silentLogger } from "@strongroom/runtime";
import { describe, expect, it, vi } from "vitest";
import { connectionOf, type ServerSettings } from "./settings.ts";

const addresses = ["https://strongroom.test"];
const connection = (server: ServerSettings) => connectionOf(server, silentLogger);
const pem = (label: string) => `-----BEGIN ${label}-----`;
const textOf = (source: unknown) => (source as () => string)();

function folderWith(files: Record<string, string>): string {
  const folder = temporaryDirectory();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return folder;
}

describe("connectionOf", () => {
  it("takes the files in PEM of at most 1 MiB from a folder, and reads them again for each request", () => {
    const largest = pem("B").padEnd(1024 * 1024);
    const folder = folderWith({ a: pem("A"), b: largest, large: `${largest} `, empty: "", notes: "text" });
    mkdirSync(join(folder, "inner"));
    const files = { caPath: folder, clientCertFile: join(folder, "a"), clientKeyFile: join(folder, "b") };
    const { caCert, clientCert, clientKey } = connection({ addresses, ...files });
    expect(textOf(caCert).match(/BEGIN \w/g)).toEqual(["BEGIN A", "BEGIN B"]);
    writeFileSync(files.clientCertFile, pem("C"));
    expect([textOf(clientCert), textOf(clientKey).trim()]).toEqual([pem("C"), pem("B")]);
  });

  it("reports a CA beside plain HTTP to another machine", () => {
    const [warn, caPath] = [vi.fn(), folderWith({ a: pem("A") })];
    for (const address of ["https://a.test", "http://127.0.0.1", "http://a.test"])
      connectionOf({ addresses: [address], caPath }, { ...silentLogger, warn });
    expect(warn.mock.calls).toEqual([[expect.stringContaining("use https:// in http://a.test, or remove the CA")]]);
  });

  it("refuses settings that cannot work, before any request", () => {
    const folder = folderWith(Object.fromEntries(Array.from({ length: 256 }, (_, i) => [i, ""])));
    expect(() => connection({ addresses: [...addresses, "strongroom:8200"] })).toThrow("must be a URL");
    expect(() => connection({ addresses, clientCertFile: folder })).toThrow("must be given together");
    expect(() => connection({ addresses, clientKeyFile: folder })).toThrow("must be given together");
    expect(() => connection({ addresses, caPath: join(folder, "none") })).toThrow(`cannot use ${folder}/none`);
    expect(() => connection({ addresses, caPath: folder })).toThrow("it contains no PEM");
    writeFileSync(join(folder, "ca"), pem("A"));
    expect(() => connection({ addresses, caPath: folder })).toThrow("more than 256 entries");
  });
});
