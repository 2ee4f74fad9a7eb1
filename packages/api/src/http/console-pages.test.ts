import { brotliDecompressSync, gunzipSync } from "node:zlib";
import { kvFactory } from "@strongroom/secrets";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type ConsoleState, consolePage } from "./console-pages.ts";
import { startTestServer, type TestServer } from "./testing/test-server.ts";

const PAGE = "<!doctype html><title>Console</title>";
const SCRIPT = "export const a = 1;\n".repeat(100);
const READY: ConsoleState = {
  kind: "ready",
  files: new Map([
    ["index.html", Buffer.from(PAGE)],
    ["assets/a-1234.js", Buffer.from(SCRIPT)],
  ]),
};
const source = (state: ConsoleState) => () => Promise.resolve(state);

describe("the console of a node that is not initialised", () => {
  let server: TestServer;
  const get = (target: string, method = "GET") => server.request(method, target, { token: null });

  beforeAll(async () => {
    server = await startTestServer(kvFactory, { initialize: false, console: source(READY) });
  });
  afterAll(() => server.close());

  it.each(["/", "/ui", "/?a=b"])("redirects %s", async (target) => {
    expect(await get(target)).toMatchObject({ status: 307, headers: expect.stringContaining("Location: /ui/") });
  });

  it.each(["", "secrets/a%2Fb/%25/%23", "%", "%00", "a//b.js", "../../../etc/passwd", "%2e%2e/package.json", "?a=%"])(
    "serves its page for /ui/%s",
    async (path) => {
      const { status, headers, body } = await get(`/ui/${path}`);
      expect([status, String(body)]).toEqual([200, PAGE]);
      expect(headers).toContain("Cache-Control: no-store");
    },
  );

  it("allows no inline script, no other host and no framing", async () => {
    const { headers } = await get("/ui/");
    for (const part of ["default-src 'none';", "script-src 'self';", "connect-src 'self';", "frame-ancestors 'none'"]) {
      expect(headers).toContain(part);
    }
    expect(headers).toContain("X-Content-Type-Options: nosniff");
    expect(headers).toContain("Referrer-Policy: no-referrer");
  });

  it("lets browsers keep a hashed file, but not the absence of one", async () => {
    const found = await get("/ui/assets/a-1234.js");
    expect(found.headers).toContain("Cache-Control: public, max-age=31536000, immutable");
    expect(found.headers).not.toContain("no-store");
    for (const name of ["b.js", "../index.html"]) {
      const missing = await get(`/ui/assets/${name}`);
      expect(missing).toMatchObject({ status: 404, headers: expect.stringContaining("no-store") });
    }
  });

  it("leaves other methods and paths to the API", async () => {
    expect((await get("/ui/", "POST")).status).toBe(404);
    expect((await get("/uix")).status).toBe(404);
  });
});

describe("consolePage", () => {
  const script = (accepted?: string) => consolePage(source(READY), "/ui/assets/a-1234.js", accepted);

  it("compresses a file once, in an encoding that the client accepts", async () => {
    expect(String(brotliDecompressSync((await script("gzip, br"))?.body ?? ""))).toBe(SCRIPT);
    expect(String(gunzipSync((await script("br;q=0, GZIP; q=0.5"))?.body ?? ""))).toBe(SCRIPT);
    expect(String((await script())?.body)).toBe(SCRIPT);
    expect(await script("br")).toBe(await script("gzip, br"));
  });

  it("serves the manual from its own files, with an index for each folder", async () => {
    const names = ["index.html", "guides/index.html", "guides/kv.html"];
    const manual: ConsoleState = { kind: "ready", files: new Map(names.map((name) => [name, Buffer.from(name)])) };
    const get = async (path: string) => {
      const reply = await consolePage(async (site) => (site === "manual" ? manual : READY), `/ui/docs${path}`, "");
      return reply?.status === 200 ? String(reply.body) : (reply?.headers?.get("Location") ?? reply?.status);
    };
    expect(await Promise.all(["/", "/guides/", "/guides/kv.html?a"].map(get))).toEqual(names);
    expect(await Promise.all(["", "/guides", "x"].map(get))).toEqual(["/ui/docs/", "/ui/docs/guides/", PAGE]);
    expect(await Promise.all(["/none.html", "//", "/../index.html", "/%"].map(get))).toEqual([404, 404, 404, 404]);
  });

  it("says how to turn the console on", async () => {
    expect(String((await consolePage(undefined, "/ui/", ""))?.body)).toContain("ui = true");
    expect(await consolePage(undefined, "/", "")).toBeUndefined();
  });

  it("reloads during a build, and shows a failure as text", async () => {
    expect((await consolePage(source({ kind: "building" }), "/ui/a", ""))?.headers?.get("Refresh")).toBe("1");
    const failed = await consolePage(source({ kind: "failed", reason: "<div> is not closed" }), "/ui/", "");
    expect(String(failed?.body)).toContain("&lt;div> is not closed");
  });
});
