import { kvFactory } from "@strongroom/secrets";
import { afterAll, beforeAll, expect, it } from "vitest";
import { startTestServer, type TestServer } from "./testing/test-server.ts";

const NAMES = ["a", "a/b", "a/c/d", "e"];
let server: TestServer;

beforeAll(async () => {
  server = await startTestServer(kvFactory);
  await server.node.call("update", "sys/mounts/plain", { body: { type: "kv" } });
  for (const name of NAMES) {
    for (const base of ["secret/data", "plain"])
      await server.node.call("update", `${base}/${name}`, { body: { data: { n: 1 } } });
  }
});
afterAll(() => server.close());

async function keys(method: string, path: string, token = server.node.rootToken) {
  const { status, body } = await server.request(method, `/v1/${path}`, { token });
  return status === 200 ? JSON.parse(body).data.keys : status;
}

async function tokenWith(capability: string) {
  const policy = `path "secret/*" { capabilities = ["${capability}"] }`;
  await server.node.call("update", `sys/policies/acl/${capability}`, { body: { policy } });
  const body = JSON.stringify({ policies: [capability] });
  return JSON.parse((await server.request("POST", "/v1/auth/token/create", { body })).body).auth.client_token;
}

it.each(["secret/metadata", "plain"])("a scan of %s returns the secrets at any depth", async (base) => {
  expect(await keys("SCAN", base)).toEqual(NAMES);
  expect(await keys("GET", `${base}/a?scan=1`)).toEqual(["b", "c/d"]);
  expect(await keys("SCAN", `${base}/none`)).toBe(404);
});

it("a scan can be read in pages", async () => {
  expect(await keys("SCAN", "secret/metadata?after=a&limit=2")).toEqual(["a/b", "a/c/d"]);
});

it("scans and lists each need their own capability", async () => {
  const [list, scan] = [await tokenWith("list"), await tokenWith("scan")];
  expect(await keys("SCAN", "secret/metadata", scan)).toEqual(NAMES);
  expect(await keys("LIST", "secret/metadata", scan)).toBe(403);
  expect(await keys("SCAN", "secret/metadata", list)).toBe(403);
  expect(await keys("LIST", "secret/metadata?scan=true", list)).toBe(403);
  expect(await keys("LIST", "secret/metadata?scan=1", list)).toEqual(["a", "a/", "e"]);
});
