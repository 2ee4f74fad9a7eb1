import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { STS } from "@aws-sdk/client-sts";
import { serve, temporaryDirectory } from "@strongroom/network/testing";
import { afterEach, describe, expect, it, vi } from "vitest";
import { withSts } from "./clients.ts";
import { type AwsConnection, DEFAULT_CONNECTION, stsUrl } from "./connection.ts";
import { S3Client } from "./s3-client.ts";

const KEYS = { accessKey: "AKIATEST", secretKey: "secret" };
const result = (action: string, content: string): string =>
  `<${action}Response><${action}Result>${content}</${action}Result></${action}Response>`;
const IDENTITY = result("GetCallerIdentity", "<UserId>ada</UserId>");

const identify = (connection: Partial<AwsConnection>, signal = AbortSignal.timeout(60_000)) =>
  withSts({ ...DEFAULT_CONNECTION, ...connection }, signal, (sts) => sts.getCallerIdentity());

afterEach(() => void vi.unstubAllEnvs().useRealTimers());

describe("a call to AWS", () => {
  it("is repeated after a reset connection, as often as max_retries allows", async () => {
    let calls = 0;
    const { url } = await serve((_request, response) => (++calls < 4 ? response.destroy() : response.end(IDENTITY)));
    await expect(identify({ ...KEYS, stsEndpoint: url, maxRetries: 0 })).rejects.toMatchObject({ outcome: "unknown" });
    expect(calls).toBe(1);
    expect(await identify({ ...KEYS, stsEndpoint: url, maxRetries: 3 })).toMatchObject({ UserId: "ada" });
  });

  it("has changed nothing if no attempt reached the server", async () => {
    const { url } = await serve(() => undefined);
    vi.stubEnv("HTTPS_PROXY", url).stubEnv("NO_PROXY", "other.test");
    // A server that is no proxy resets each request for a tunnel.
    await expect(identify({ ...KEYS, stsEndpoint: "sts.test", maxRetries: 1 })).rejects.toMatchObject({
      outcome: "not-done",
    });
  });

  it("tells the client to try again if the key is unknown during its rotation", async () => {
    const unknown = "<ErrorResponse><Error><Code>InvalidClientTokenId</Code></Error></ErrorResponse>";
    const { url: stsEndpoint } = await serve((_request, response) => response.writeHead(403).end(unknown));
    await expect(identify({ ...KEYS, stsEndpoint })).rejects.toMatchObject({ status: 400 });
    await expect(identify({ ...KEYS, stsEndpoint, rotation: { busyUntilMs: 1 } })).rejects.toMatchObject({
      subcode: "provider_busy",
      retryAfterMs: 2000,
      outcome: "not-done",
    });
  });

  it("ends with its deadline, however many retries are left", async () => {
    const deadline = new AbortController();
    const { url } = await serve(() => deadline.abort());
    await expect(identify({ ...KEYS, stsEndpoint: url, maxRetries: 1000 }, deadline.signal)).rejects.toThrow(
      "did not answer in time",
    );
  });

  it("exchanges the token of the node's pod once for several calls", async () => {
    let exchanges = 0;
    const keys = "<AccessKeyId>ASIA</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>";
    const { url } = await serve(({ headers }, response) => {
      if (headers.authorization !== undefined) return response.end(IDENTITY);
      exchanges++;
      return response.end(
        result(
          "AssumeRoleWithWebIdentity",
          `<Credentials>${keys}<Expiration>2999-01-01T00:00:00Z</Expiration></Credentials>`,
        ),
      );
    });
    const file = join(temporaryDirectory(), "token");
    writeFileSync(file, "pod");
    vi.stubEnv("AWS_WEB_IDENTITY_TOKEN_FILE", file).stubEnv("AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/node");
    vi.stubEnv("AWS_ENDPOINT_URL_STS", url).stubEnv("AWS_ACCESS_KEY_ID", undefined).stubEnv("AWS_PROFILE", undefined);
    vi.stubEnv("AWS_CONFIG_FILE", `${file}.none`).stubEnv("AWS_SHARED_CREDENTIALS_FILE", `${file}.none`);
    for (let call = 0; call < 3; call++) await identify({ stsEndpoint: url, mayUseLocalCredentials: true });
    expect(exchanges).toBe(1);
    await expect(identify({ stsEndpoint: url })).rejects.toThrow("only mounts of the root namespace");
  });

  it.each(["STS", "S3"])("to %s reads the node's file of credentials again after a refusal", async (service) => {
    const { url } = await serve(({ headers }, response) => {
      if (headers.authorization?.includes("=NEW/")) return response.end(IDENTITY);
      const error = "<Error><Code>ExpiredToken</Code></Error>";
      return response.writeHead(400).end(service === "S3" ? error : `<ErrorResponse>${error}</ErrorResponse>`);
    });
    const file = join(temporaryDirectory(), "credentials");
    const renew = (id: string) => writeFileSync(file, `[default]\naws_access_key_id=${id}\naws_secret_access_key=s\n`);
    vi.stubEnv("AWS_SHARED_CREDENTIALS_FILE", file).stubEnv("AWS_CONFIG_FILE", `${file}.none`);
    vi.stubEnv("AWS_ACCESS_KEY_ID", undefined)
      .stubEnv("AWS_PROFILE", undefined)
      .stubEnv("AWS_EC2_METADATA_DISABLED", "true");
    const bucket = new S3Client({ bucket: "backups", endpoint: url });
    const call = () =>
      service === "S3"
        ? bucket.send({ method: "GET", signal: AbortSignal.timeout(60_000) })
        : identify({ stsEndpoint: url, mayUseLocalCredentials: true, maxRetries: 0 });
    renew("OLD");
    await expect(call()).rejects.toThrow("ExpiredToken");
    renew("NEW");
    await call();
    renew("LATER");
    await call();
    vi.setSystemTime(Date.now() + 301_000);
    await expect(call()).rejects.toThrow("ExpiredToken");
  });
});

describe("a download from S3", () => {
  it("ends and closes its connection if the store continues with another file", async () => {
    const { url, sockets } = await serve(({ headers: { range } }, response) => {
      if (range === undefined) response.writeHead(200, { etag: "old" }).write("first");
      else response.writeHead(206, { etag: "new", "content-range": "bytes 5-99/100" }).write("other");
    });
    const chunks = new S3Client({ ...KEYS, bucket: "backups", endpoint: url }).read("a", AbortSignal.timeout(60_000));
    expect(String((await chunks.next()).value)).toBe("first");
    sockets[0]?.destroy();
    await expect(chunks.next()).rejects.toThrow("continues with another file");
    await expect.poll(() => sockets.map(({ destroyed }) => destroyed)).toEqual([true, true]);
  });
});

describe("stsUrl", () => {
  it("agrees with the SDK in every partition", () => {
    const { endpointProvider } = new STS({ region: "eu-west-1" }).config;
    const regions =
      "eu-west-1 us-gov-west-1 cn-north-1 eusc-de-east-1 us-iso-east-1 us-isob-east-1 us-isof-south-1 eu-isoe-west-1";
    for (const Region of regions.split(" ")) {
      expect(stsUrl(Region).href).toBe(endpointProvider({ Region, UseFIPS: false, UseDualStack: false }).url.href);
    }
  });
});
