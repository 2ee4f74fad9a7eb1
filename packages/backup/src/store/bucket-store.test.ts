import { randomUUID } from "node:crypto";
import { bucketUrl } from "@strongroom/cloud/aws";
import { freePort, Service, serve } from "@strongroom/network/testing";
import { afterEach, describe, expect, it, vi } from "vitest";
import { SEAWEED_KEYS, seaweedIsReady } from "../testing/index.ts";
import { chunksOf, digestOf, NEVER, storeSuite } from "../testing/store-suite.ts";
import { type BucketLocation, BucketStore } from "./bucket-store.ts";

const seaweed = new Service("seaweedfs", seaweedIsReady);

function open(changes: Partial<BucketLocation> = {}, silenceMs?: number): BucketStore {
  const location = { ...SEAWEED_KEYS, bucket: "backups", endpoint: `127.0.0.1:${seaweed.port}`, disableTls: true };
  return new BucketStore({ ...location, pathPrefix: `/site one/${randomUUID()}`, ...changes }, silenceMs);
}

afterEach(() => void vi.unstubAllEnvs());

describe("BucketStore", () => {
  storeSuite(() => open());

  it("lists more than one page, without the files of folders beside or below its own", async () => {
    const write = (pathPrefix: string, name: string) =>
      open({ pathPrefix }).write(name, chunksOf(new Uint8Array(0)), NEVER);
    await Promise.all([write("many/below", "file"), write("many-more", "file")]);
    await Promise.all(Array.from({ length: 1005 }, (_, index) => write("many", `file-${index}`)));
    expect(await open({ pathPrefix: "many" }).list("", NEVER)).toHaveLength(1005);
  });

  it("uses the keys of the environment if it has none, and names a refusal without the key", async () => {
    vi.stubEnv("AWS_ACCESS_KEY_ID", SEAWEED_KEYS.accessKey).stubEnv("AWS_SECRET_ACCESS_KEY", SEAWEED_KEYS.secretKey);
    vi.stubEnv("AWS_PROFILE", undefined).stubEnv("AWS_EC2_METADATA_DISABLED", "true");
    expect(await open({ accessKey: "", secretKey: "" }).list("", NEVER)).toEqual([]);
    await expect(open({ secretKey: "wrong" }).list("", NEVER)).rejects.toThrow(
      /^cannot list the files in the bucket backups: the S3 store answered 403 \(SignatureDoesNotMatch\): The request signature/,
    );
  });

  it("ends a listing that grows without end", async () => {
    let pages = 0;
    const { url } = await serve((_request, response) => {
      const file = `<Contents><Key>${"x".repeat(2_000_000)}</Key></Contents>`;
      const next = `<IsTruncated>true</IsTruncated><NextContinuationToken>${pages++}</NextContinuationToken>`;
      response.end(`<ListBucketResult>${file}${next}</ListBucketResult>`);
    });
    await expect(open({ endpoint: url, pathPrefix: "" }).list("", NEVER)).rejects.toThrow("more than 32 MiB");
    expect(pages).toBe(9);
  });

  it("fails if the store is away, silent, or stops in the middle of a file", async () => {
    await expect(open({ endpoint: `127.0.0.1:${await freePort()}` }).list("", NEVER)).rejects.toThrow("refuses");
    const { url } = await serve((request, response) => request.url?.endsWith("/half") && response.write("half"));
    await expect(open({ endpoint: url }, 50).list("", NEVER)).rejects.toThrow("did not answer in time");
    await expect(digestOf(open({ endpoint: url }, 500).read("half", NEVER))).rejects.toThrow("did not answer in time");
  });
});

describe("bucketUrl", () => {
  it.each([
    [{}, "https://backups.s3.eu-west-1.amazonaws.com/"],
    [{ bucket: "with.dot" }, "https://s3.eu-west-1.amazonaws.com/with.dot/"],
    [{ endpoint: "store.test:9000", region: "auto" }, "https://backups.store.test:9000/"],
    [{ endpoint: "store.test/s3", forcePathStyle: true, disableTls: true }, "http://store.test/s3/backups/"],
  ])("derives the address from %j", (changes, address) => {
    expect(bucketUrl({ bucket: "backups", region: "eu-west-1", ...changes }).href).toBe(address);
  });

  it.each([{ bucket: "../other" }, { region: "other.test/" }, { endpoint: "http://169.254.0.1" }])(
    "refuses %j",
    (changes) => {
      expect(() => bucketUrl({ bucket: "backups", ...changes })).toThrow();
    },
  );
});
