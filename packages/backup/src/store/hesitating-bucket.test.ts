/** SeaweedFS behind a proxy that does what stores do now and then. */
import { randomBytes, randomUUID } from "node:crypto";
import { request as httpRequest, type IncomingMessage, type ServerResponse } from "node:http";
import { issue, Service, serve } from "@strongroom/network/testing";
import { describe, expect, it } from "vitest";
import { SEAWEED_KEYS, seaweedIsReady } from "../testing/index.ts";
import { chunksOf, digestOf, NEVER } from "../testing/store-suite.ts";
import { backupFileName, listBackups } from "./backup-name.ts";
import { type BucketLocation, BucketStore } from "./bucket-store.ts";
import { removeOldBackups } from "./retention.ts";

const seaweed = new Service("seaweedfs", seaweedIsReady);
const LARGE = randomBytes(9 * 1024 * 1024);

interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** Passes the request on. By default the client gets the store's response. */
  readonly forward: (onAnswer?: (answer: IncomingMessage) => void) => void;
  readonly refuse: (status: number, code: string, message?: string) => void;
}

async function behind(
  proxy: (exchange: Exchange) => void,
  changes: Partial<BucketLocation> = {},
  tls?: Parameters<typeof serve>[1],
): Promise<BucketStore> {
  const { url } = await serve((request, response) => {
    const pass = (answer: IncomingMessage) => answer.pipe(response.writeHead(answer.statusCode ?? 500, answer.headers));
    const forward: Exchange["forward"] = (onAnswer = pass) => {
      const { method, url: path, headers } = request;
      const sent = httpRequest({ host: "127.0.0.1", port: seaweed.port, method, path, headers }, onAnswer);
      request.pipe(sent.on("error", () => response.destroy()));
    };
    const refuse: Exchange["refuse"] = (status, code, message = "") => {
      const body = `<Error><Code>${code}</Code><Message>${message}</Message></Error>`;
      request.resume().once("end", () => response.writeHead(status).end(body));
    };
    proxy({ request, response, forward, refuse });
  }, tls);
  return new BucketStore({ ...SEAWEED_KEYS, bucket: "backups", endpoint: url, pathPrefix: randomUUID(), ...changes });
}

async function expectWhole(store: BucketStore): Promise<void> {
  expect(await store.write("file", chunksOf(LARGE), NEVER)).toBe(LARGE.length);
  expect(await digestOf(store.read("file", NEVER))).toBe(await digestOf(chunksOf(LARGE)));
}

/** Sends the response's first megabyte, and closes the connection. */
function cutShort(response: ServerResponse): (answer: IncomingMessage) => void {
  const send = async (answer: IncomingMessage): Promise<void> => {
    const body = Buffer.concat(await answer.toArray());
    response.writeHead(answer.statusCode ?? 500, answer.headers);
    response.write(body.subarray(0, 1_000_000), () => (body.length > 1_000_000 ? response.destroy() : response.end()));
  };
  return (answer) => void send(answer);
}

describe("a store that hesitates", { timeout: 60_000 }, () => {
  it("gets a checksum with every body, and each refused part again", async () => {
    const refusals = [[429, "TooManyRequests"], [400, "RequestTimeout"], ...Array(3).fill([503, "SlowDown"])];
    const store = await behind(({ request: { method, headers }, forward, refuse }) => {
      const [status, code] = (method === "PUT" && refusals.shift()) || [];
      if (Number(headers["content-length"]) > 0 && !headers["content-md5"]) refuse(400, "InvalidRequest");
      else if (status === undefined) forward();
      else refuse(status, code);
    });
    await expectWhole(store);
    expect(refusals).toEqual([]);
  });

  it("has the file although the response to its completion was lost", async () => {
    let completions = 0;
    const store = await behind(({ request: { method, url }, response, forward, refuse }) => {
      if (method !== "POST" || !url?.includes("uploadId")) forward();
      else if (completions++ === 0) forward(() => response.destroy());
      else refuse(404, "NoSuchUpload");
    });
    await expectWhole(store);
    expect(completions).toBe(2);
  });

  it("continues a download after each of many breaks", async () => {
    const ranges: unknown[] = [];
    const store = await behind(({ request: { method, headers }, response, forward }) => {
      if (method === "GET") ranges.push(headers.range);
      forward(method === "GET" ? cutShort(response) : undefined);
    });
    await expectWhole(store);
    expect(ranges.length).toBeGreaterThan(8);
    expect(new Set(ranges).size).toBe(ranges.length);
  });

  it.each([
    ["ignores the range", "same", undefined],
    ["has another file by now", "other", "continues with another file"],
  ])("never mixes bytes if it %s", async (_, tag, error) => {
    const store = await behind(({ request, response }) => {
      if (request.headers.range) response.writeHead(200, { etag: tag }).end(LARGE);
      else response.writeHead(200, { etag: "same" }).write(LARGE.subarray(0, 70_000), () => response.destroy());
    });
    const read = digestOf(store.read("file", NEVER));
    if (error === undefined) expect(await read).toBe(await digestOf(chunksOf(LARGE)));
    else await expect(read).rejects.toThrow(error);
  });

  it("is quoted with the bucket's region, and without a credential", async () => {
    const store = await behind(
      ({ request, response, refuse }) => {
        response.setHeader("x-amz-bucket-region", "eu-north-1");
        refuse(301, "PermanentRedirect", `Use another\nendpoint, ${String(request.headers["x-amz-security-token"])}`);
      },
      { sessionToken: "of-a-session" },
    );
    await expect(store.list("", NEVER)).rejects.toThrow(
      "answered 301 (PermanentRedirect): Use another endpoint, … (the bucket's region is eu-north-1)",
    );
  });

  it("loses the old backups that it may delete, and the refusal is returned", async () => {
    const owner = "a".repeat(16);
    const names = [1, 2, 3, 4].map((timeMs) => backupFileName({ filePrefix: "b", timeMs, owner }));
    const store = await behind(({ request: { method, url }, forward, refuse }) =>
      method === "DELETE" && url?.endsWith(String(names[0])) ? refuse(403, "AccessDenied") : forward(),
    );
    for (const name of names) await store.write(name, chunksOf(randomBytes(9)), NEVER);
    const left = async () => (await listBackups(store, "", NEVER)).map(({ timeMs }) => timeMs);
    expect(await removeOldBackups(store, { owner, retain: 1, verifiedMs: 5 }, NEVER)).toBe("");
    expect(await left()).toEqual([4, 3, 2, 1]);
    expect(await removeOldBackups(store, { owner, retain: 2, verifiedMs: 4 }, NEVER)).toContain("403 (AccessDenied)");
    expect(await left()).toEqual([4, 3, 1]);
  });

  it("is trusted by its private CA, and not without it", async () => {
    const ca = issue("ca");
    const tls = issue("store", { issuer: ca, address: "127.0.0.1" });
    const open = (changes: Partial<BucketLocation>) => behind(({ forward }) => forward(), changes, tls);
    expect(await (await open({ caCertificate: ca.cert })).list("", NEVER)).toEqual([]);
    await expect((await open({})).list("", NEVER)).rejects.toThrow("certificate");
  });
});
