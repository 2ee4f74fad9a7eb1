/**
 * Calls to one bucket of S3 or of a compatible store. Every body is signed whole and has `Content-MD5`, without
 * chunked encoding or trailing checksums, so that every compatible store accepts it.
 */
import { hash } from "node:crypto";
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { isIP } from "node:net";
import { describeNetworkFailure, isLinkLocal, NetworkError } from "@strongroom/network";
import { HttpClient } from "@strongroom/network/http";
import type { ProviderAnswer, ProviderApi } from "@strongroom/network/provider";
import { LogicalError, present } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { AwsError, awsSigner } from "./clients.ts";
import { defaultRegion, endpointUrl, isRegionOf, serviceUrl } from "./connection.ts";

/** An empty text stands for the default. */
export interface S3Bucket {
  readonly bucket: string;
  /** Default: the region that the store names. The first call tries `AWS_REGION`, or us-east-1. */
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

/** The number of times in a row that a download may break without progress. */
const MAX_BREAKS = 3;
const MAX_DOCUMENT_BYTES = 4 * 1024 * 1024;
const DEFAULT_SILENCE_MS = 60_000;
/** The slowest upload that a call waits for. */
const MIN_UPLOAD_BYTES_PER_MS = 64;
const MAX_FOUND_REGIONS = 100;

const http = new HttpClient({ forbids: isLinkLocal });
/** The regions that stores have named, by `bucketUrl`. Clients are short-lived, and each would else send its first call twice. */
const foundRegions = new Map<string, string>();

export class S3Client {
  readonly #bucket: S3Bucket;
  /** Each signs for one region. */
  readonly #apis = new Map<string, ProviderApi>();
  readonly #url: URL;
  readonly #silenceMs: number;

  /** A call fails if the store is silent for `silenceMs`. Throws as `bucketUrl`. */
  constructor(bucket: S3Bucket, silenceMs: number = DEFAULT_SILENCE_MS) {
    this.#bucket = bucket;
    this.#url = bucketUrl(bucket);
    this.#silenceMs = silenceMs;
  }

  /** Returns the headers, and the name and the content of the XML document's root element. Throws `LogicalError`. */
  async send(
    call: S3Call,
  ): Promise<{ readonly headers: IncomingHttpHeaders; readonly root: string; readonly document: unknown }> {
    const { headers, body } = await this.#call(call, { streams: false });
    const { parseXML } = await import("./sdk.ts");
    try {
      const [root = "", document] =
        Object.entries(body.length > 0 ? parseXML(Buffer.from(body).toString()) : {})[0] ?? [];
      return { headers, root, document };
    } catch {
      throw new AwsError("the server does not answer like an S3 store: check the endpoint");
    }
  }

  /** Streams an object, and resumes a download that breaks. Throws as `send`, and `NetworkError`. */
  async *read(key: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    let [bytes, breaks] = [0, 0];
    let tag: string | undefined;
    for (;;) {
      const headers: Record<string, string> = bytes === 0 ? {} : { range: `bytes=${bytes}-` };
      const { stream } = await this.#call({ method: "GET", key, headers, signal }, { streams: true });
      const response = present(stream, "a success has a stream");
      let skipped = overlap(response, { bytes, tag });
      tag = response.headers.etag;
      try {
        for await (const chunk of this.#chunks(response)) {
          const fresh = chunk.subarray(skipped);
          skipped = Math.max(0, skipped - chunk.length);
          if (fresh.length === 0) continue;
          [bytes, breaks] = [bytes + fresh.length, 0];
          yield fresh;
        }
        return;
      } catch (error) {
        if (++breaks > MAX_BREAKS || signal.aborted) throw error;
      }
    }
  }

  /** Without a configured region, a call that the store refers to another region is repeated there, once. */
  async #call(call: S3Call, { streams }: { readonly streams: boolean }): Promise<ProviderAnswer> {
    const { region: given, endpoint = "" } = this.#bucket;
    let region = given || (foundRegions.get(this.#url.href) ?? "");
    let answer = await this.#callIn(region, call, { streams });
    const named = regionNamedBy(answer);
    if (!given && named !== undefined && named !== (region || defaultRegion()) && isRegionOf(endpoint, named)) {
      region = named;
      if (foundRegions.size >= MAX_FOUND_REGIONS) foundRegions.clear();
      foundRegions.set(this.#url.href, region);
      answer = await this.#callIn(region, call, { streams });
    }
    if (answer.status < 300) return answer;
    const [failure, right] = [(await this.#apiOf(region)).failure(answer), regionNamedBy(answer)];
    throw right ? new AwsError(`${failure.message} (the bucket's region is ${right})`) : failure;
  }

  async #callIn(region: string, call: S3Call, { streams }: { readonly streams: boolean }): Promise<ProviderAnswer> {
    const { method, key = "", query = {}, body, signal } = call;
    const url = bucketUrl({ ...this.#bucket, region });
    url.pathname += key.split("/").map(escaped).join("/");
    url.search = Object.entries(query)
      .map(([name, value]) => `${name}=${escaped(value)}`)
      .join("&");
    const checksum = body && { "content-md5": hash("md5", body, "base64") };
    const headers = { ...call.headers, ...checksum, accept: "*/*", "x-amz-content-sha256": hash("sha256", body ?? "") };
    const silenceMs = this.#silenceMs + (body?.length ?? 0) / MIN_UPLOAD_BYTES_PER_MS;
    const options = {
      silenceMs,
      streams,
      maxResponseBytes: MAX_DOCUMENT_BYTES,
      tls: { ca: this.#bucket.caCertificate },
    };
    const api = await this.#apiOf(region);
    return api.send({ method, url, headers, body, ...options, isRepeatable: true }, signal);
  }

  async #apiOf(region: string): Promise<ProviderApi> {
    const { ProviderApi, S3 } = await import("@strongroom/network/provider");
    return this.#apis.getOrInsertComputed(region, () => {
      const { accessKey = "", secretKey = "", sessionToken = "" } = this.#bucket;
      const credentials = awsSigner("s3", { region, accessKey, secretKey, sessionToken, mayUseLocalCredentials: true });
      return new ProviderApi({ ...S3, name: "the S3 store", credentials, http });
    });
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
}

/** Returns the bucket's region from a redirect, or from the refusal of a signature. */
function regionNamedBy({ status, headers }: ProviderAnswer): string | undefined {
  if (status < 300 || status >= 403) return undefined;
  return /^[\w.-]{1,64}$/.exec(String(headers["x-amz-bucket-region"] ?? ""))?.[0];
}

/** Returns how many of the bytes that were read the response repeats, since a store may ignore `Range`. */
function overlap(response: IncomingMessage, read: { bytes: number; tag: string | undefined }): number {
  const { statusCode: status, headers } = response;
  const start = status === 200 ? 0 : Number(/^bytes (\d+)-/.exec(headers["content-range"] ?? "")?.[1]);
  if (start <= read.bytes && (read.bytes === 0 || headers.etag === read.tag)) return read.bytes - start;
  response.destroy();
  throw new AwsError("the download broke, and the S3 store continues with another file or another part of it");
}

/** The address of a bucket, with a final slash. Throws `LogicalError` for settings that give none. */
export function bucketUrl({ bucket, endpoint, disableTls, forcePathStyle, ...rest }: S3Bucket): URL {
  if (!/^[A-Za-z0-9][\w.-]{1,254}$/.test(bucket)) {
    throw new LogicalError("invalid_field", "a bucket's name has letters, digits, dots and hyphens");
  }
  const region = rest.region || defaultRegion();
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
