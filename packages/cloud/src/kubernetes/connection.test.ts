import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { apiServerOf } from "./connection.ts";

const folder = mkdtempSync(join(tmpdir(), "strongroom-pod-"));
writeFileSync(join(folder, "ca.crt"), "own authority\n");
writeFileSync(join(folder, "token"), "own-token\n");
afterAll(() => rmSync(folder, { recursive: true }));

const CONNECTION = { host: "cluster.test", caCert: "", token: "", ignoresPod: false };

describe("the pod's token", () => {
  it.each(["", "own authority"])("is used with the authority %j", async (caCert) => {
    expect(await apiServerOf({ ...CONNECTION, caCert }, folder)).toMatchObject({
      caCert: "own authority\n",
      token: "own-token",
    });
  });

  it.each([
    { caCert: "other" },
    { caCert: "own authority\nother" },
    { host: "http://cluster.test" },
    { ignoresPod: true },
  ])("is not sent with %j", async (change) => {
    expect(await apiServerOf({ ...CONNECTION, ...change }, folder)).toMatchObject({ token: "" });
  });

  it("is absent outside a pod", async () => {
    expect(await apiServerOf(CONNECTION, join(folder, "none"))).toMatchObject({ caCert: "", token: "" });
  });
});
