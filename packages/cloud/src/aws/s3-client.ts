/**
 * Calls to one bucket of S3 or of a compatible store. Every body is signed whole and has `Content-MD5`, without
 * chunked encoding or trailing checksums, so that every compatible store accepts it.
 */
import { createHash } from "node:crypto";
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { isIP } from "node:net";
import { describeNetworkFailure, isLinkLocal, NetworkError } from "@strongroom/network";
import { HttpClient } from "@strongroom/network/http";
import { asError, backoffMs, LogicalError, sleep } from "@strongroom/runtime";
import { nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { AwsError, signerFor } from "./clients.ts";
import { endpointUrl, isRegionOf, serviceUrl } from "./connection.ts";
import { attemptsFor, S3Error } from "./s3-error.ts";
import type { SignatureV4 } from "./sdk.ts";

/** An empty text stands for the default. */
export interface S3Bucket {
  readonly bucket: string;
  /** Default: `AWS_REGION`, or us-east-1. */
  readonly region?: string | undefined;
  /** Default: the address of AWS in the region. */
  readonly endpoint?: string | undefined;
  /** Uses HTTP for an endpoint without a scheme. */
  readonly disableTls?: boolean | undefined;
  /** Puts the bucket's name into the path, not into the host name. */
  readonly forcePathStyle?: boolean | undefined;
  /** Default: the credentials of the environment, of a profile or of the machine's role. */
  readonly accessKey?: string | undefined;
  readonly secretKey?: string | undefined;
  readonly sessionToken?: string | undefined;
  /** The PEM certificates of the store's CA. Default: the system's authorities. */
  readonly caCertificate?: string | undefined;
}

export interface S3Call {
  readonly method: "DELETE" | "GET" | "POST" | "PUT";
  /** The object's key. Absent for a call to the bucket. */
  readonly key?: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  readonly signal: AbortSignal;
}

const RETRY = { minMs: 250, maxMs: 20_000 } as const;
const MAX_DOCUMENT_BYTES = 4 * 1024 * 1024;
const DEFAULT_SILENCE_MS = 60_000;
/** The slowest upload that a call waits for. */
const MIN_UPLOAD_BYTES_PER_MS = 64;

const http = new HttpClient({ forbids: isLinkLocal });

export class S3Client {
  readonly #bucket: S3Bucket;
  readonly #url: URL;
  readonly #silenceMs: number;
  #signer: Promise<SignatureV4> | undefined;
  /** The session token of the last call, which a store may quote. */
  #token = "";

  /** A call fails if the store is silent for `silenceMs`. Throws as `bucketUrl`. */
  constructor(bucket: S3Bucket, silenceMs: number = DEFAULT_SILENCE_MS) {
    this.#bucket = bucket;
    this.#url = bucketUrl(bucket);
    this.#silenceMs = silenceMs;
  }

  /**
   * Returns the headers and the content of the XML document's root element. A call that fails for a passing reason is
   * repeated. Throws `AwsError` and `NetworkError`.
   */
  send(call: S3Call): Promise<{ readonly headers: IncomingHttpHeaders; readonly document: unknown }> {
    return this.#repeated(call.signal, async () => {
      const response = await this.#open(call);
      return { headers: response.headers, document: await this.#document(response) };
    });
  }

  /** Streams an object, and resumes a download that breaks. Throws as `send`. */
  async *read(key: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    let [bytes, failures] = [0, 0];
    let tag: string | undefined;
    for (;;) {
      try {
        const rest = bytes === 0 ? {} : { range: `bytes=${bytes}-` };
        const response = await this.#open({ method: "GET", key, headers: rest, signal });
        let skipped = await this.#overlap(response, { bytes, tag });
        tag = response.headers.etag;
        for await (const chunk of this.#chunks(response)) {
          const fresh = chunk.subarray(skipped);
          skipped = Math.max(0, skipped - chunk.length);
          if (fresh.length === 0) continue;
          [bytes, failures] = [bytes + fresh.length, 0];
          yield fresh;
        }
        return;
      } catch (error) {
        await pauseAfter(error, ++failures, signal);
      }
    }
  }

  /** Returns how many of the bytes that were read the response repeats, since a store may ignore `Range`. */
  async #overlap(response: IncomingMessage, read: { bytes: number; tag: string | undefined }): Promise<number> {
    const { statusCode: status = 0, headers } = response;
    if (status !== 200 && status !== 206) {
      await this.#document(response);
      throw new S3Error({ status });
    }
    const start = status === 200 ? 0 : Number(/^bytes (\d+)-/.exec(headers["content-range"] ?? "")?.[1]);
    if (start <= read.bytes && (read.bytes === 0 || headers.etag === read.tag)) return read.bytes - start;
    response.destroy();
    throw new AwsError("the download broke, and the S3 store continues with another file or another part of it");
  }

  async #repeated<T>(signal: AbortSignal, attempt: () => Promise<T>): Promise<T> {
    for (let failures = 1; ; failures++) {
      try {
        return await attempt();
      } catch (error) {
        await pauseAfter(error, failures, signal);
      }
    }
  }

  async #open(call: S3Call): Promise<IncomingMessage> {
    const { method, key = "", query = {}, body } = call;
    const url = new URL(this.#url);
    url.pathname += key.split("/").map(escaped).join("/");
    url.search = Object.entries(query)
      .map(([name, value]) => `${name}=${escaped(value)}`)
      .join("&");
    const headers = await this.#signedHeaders(url, call);
    const silence = new AbortController();
    const cancel = nodeTimers.after(this.#silenceMs + (body?.length ?? 0) / MIN_UPLOAD_BYTES_PER_MS, () =>
      silence.abort(),
    );
    try {
      const signal = AbortSignal.any([call.signal, silence.signal]);
      return await http.open({ method, url, headers, body, tls: { ca: this.#bucket.caCertificate }, signal });
    } finally {
      cancel();
    }
  }

  async #signedHeaders(url: URL, { method, query = {}, headers, body }: S3Call): Promise<Record<string, string>> {
    this.#signer ??= bucketSigner(this.#bucket);
    const signer = await this.#signer;
    const hash = createHash("sha256").update(body ?? "");
    const checksum = body && { "content-md5": createHash("md5").update(body).digest("base64") };
    const request = { method, protocol: url.protocol, hostname: url.hostname, path: url.pathname, query };
    try {
      const all = { ...headers, ...checksum, host: url.host, "x-amz-content-sha256": hash.digest("hex") };
      const signed = (await signer.sign({ ...request, headers: all })).headers;
      this.#token = signed["x-amz-security-token"] ?? "";
      return signed;
    } catch (error) {
      // The messages of the SDK's providers may quote files with credentials.
      throw new AwsError(`no access key is configured, and the AWS SDK finds no credentials (${asError(error).name})`);
    }
  }

  /** The time that the consumer takes between two chunks does not count as silence. */
  async *#chunks(response: IncomingMessage): AsyncGenerator<Uint8Array> {
    const watch = () => nodeTimers.after(this.#silenceMs, () => response.destroy(new Error("timeout")));
    let cancel = watch();
    try {
      for await (const chunk of response as AsyncIterable<Buffer>) {
        cancel();
        yield chunk;
        cancel = watch();
      }
    } catch (cause) {
      throw new NetworkError(describeNetworkFailure(cause), { url: this.#url, unsent: false });
    } finally {
      cancel();
    }
  }

  async #document(response: IncomingMessage): Promise<unknown> {
    const chunks: Uint8Array[] = [];
    let length = 0;
    for await (const chunk of this.#chunks(response)) {
      length += chunk.length;
      if (length > MAX_DOCUMENT_BYTES) throw new AwsError("the response of the S3 store is too large");
      chunks.push(chunk);
    }
    const { parseXML } = await import("./sdk.ts");
    const status = response.statusCode ?? 0;
    let root: Record<string, unknown> = {};
    try {
      if (length > 0) root = parseXML(Buffer.concat(chunks).toString());
    } catch {
      if (status < 300) throw new AwsError("the server does not answer like an S3 store: check the endpoint");
    }
    // The completion of an upload reports a late failure with status 200.
    if (status >= 300 || "Error" in root) {
      const secrets = [this.#token, this.#bucket.secretKey ?? ""].filter((secret) => secret !== "");
      throw new S3Error({
        status: status < 300 ? 500 : status,
        code: xmlText(root["Error"], "Code"),
        message: secrets.reduce((text, secret) => text.replaceAll(secret, "…"), xmlText(root["Error"], "Message")),
        headers: response.headers,
      });
    }
    return Object.values(root)[0];
  }
}

/** Waits before the next attempt, or throws the error if there is none. */
async function pauseAfter(error: unknown, failures: number, signal: AbortSignal): Promise<void> {
  if (failures >= attemptsFor(error) || signal.aborted) throw error;
  const askedMs = error instanceof S3Error ? Math.min(error.pauseMs, RETRY.maxMs) : 0;
  await sleep(
    nodeTimers,
    Math.max(askedMs, backoffMs({ random: nodeRandom }, { ...RETRY, failures: failures - 1 })),
    signal,
  );
}

function bucketSigner({
  region = "",
  accessKey = "",
  secretKey = "",
  sessionToken = "",
}: S3Bucket): Promise<SignatureV4> {
  return signerFor("s3", { region, accessKey, secretKey, sessionToken, mayUseLocalCredentials: true });
}

/** The address of a bucket, with a final slash. Throws `LogicalError` for settings that give none. */
export function bucketUrl({ bucket, endpoint, disableTls, forcePathStyle, ...rest }: S3Bucket): URL {
  if (!/^[A-Za-z0-9][\w.-]{1,254}$/.test(bucket)) {
    throw new LogicalError("invalid_field", "a bucket's name has letters, digits, dots and hyphens");
  }
  const region = rest.region || process.env["AWS_REGION"] || process.env["AWS_DEFAULT_REGION"] || "us-east-1";
  if (!isRegionOf(endpoint ?? "", region)) {
    throw new LogicalError("invalid_field", "a region is a name such as eu-west-1");
  }
  const address = endpoint || serviceUrl("s3", region).host;
  const url = endpointUrl(disableTls && !address.includes("://") ? `http://${address}` : address);
  const host = url.hostname.replace(/^\[|\]$/g, "");
  if (isLinkLocal(host)) throw new LogicalError("invalid_field", "an endpoint cannot be a link-local address");
  if (!url.pathname.endsWith("/")) url.pathname += "/";
  // A wildcard certificate covers no name with a dot, and an IP address has no subdomains.
  if (forcePathStyle || isIP(host) !== 0 || !/^[a-z0-9-]{1,63}$/.test(bucket)) url.pathname += `${bucket}/`;
  else url.hostname = `${bucket}.${url.hostname}`;
  return url;
}

/** The text of an element's child, or "". */
export function xmlText(element: unknown, name: string): string {
  const [child] = xmlList(element, name);
  return typeof child === "string" ? child : "";
}

/** The children of an element that have one name. */
export function xmlList(element: unknown, name: string): readonly unknown[] {
  if (typeof element !== "object" || element === null) return [];
  return [(element as Record<string, unknown>)[name] ?? []].flat();
}

/** Escapes as the signature does (RFC 3986 §2.3). */
function escaped(text: string): string {
  return encodeURIComponent(text).replace(/[!'()*]/g, (mark) => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`);
}
