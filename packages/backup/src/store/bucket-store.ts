/** Backups in a folder of a bucket of S3 or of a compatible store. A large file is uploaded in parts, one at a time. */
import { bucketUrl, type S3Bucket, type S3Call, S3Client, xmlList, xmlText } from "@strongroom/cloud/aws";
import type { ProviderError } from "@strongroom/network/provider";
import { asError, utf8 } from "@strongroom/runtime";
import { type BackupStore, BackupStoreError, type StoredFile } from "./backup-store.ts";

export interface BucketLocation extends S3Bucket {
  /** The folder in the bucket. Slashes at its ends are ignored, and "" is the top. */
  readonly pathPrefix: string;
  /** The store's own encryption of new files. */
  readonly encryption?: "AES256" | "aws:kms" | undefined;
  readonly kmsKey?: string | undefined;
}

/** The memory of a listing: about 100,000 backups. */
const MAX_LISTING_MIB = 32;
const BYTES_PER_FILE = 200;
/** S3 takes 10,000 parts of at least 5 MiB, so a file can have 78 GiB. */
const PART_BYTES = 8 * 1024 * 1024;
const ABORT_WAIT_MS = 5000;
const REFUSALS_OF_A_PARAMETER = [400, 500, 501];

interface Listing {
  readonly action: string;
  /** The root element of each page. */
  readonly root: string;
  /** Maps the parameters that continue the listing to the elements that have their values. */
  readonly markers: Readonly<Record<string, string>>;
}

const FILES: Listing = {
  action: "list the files",
  root: "ListBucketResult",
  markers: { "continuation-token": "NextContinuationToken" },
};
const UPLOADS: Listing = {
  action: "list the open uploads",
  root: "ListMultipartUploadsResult",
  markers: { "key-marker": "NextKeyMarker", "upload-id-marker": "NextUploadIdMarker" },
};

export class BucketStore implements BackupStore {
  readonly #location: BucketLocation;
  readonly #client: S3Client;
  readonly #silenceMs: number | undefined;
  /** Empty, or ends with a slash. */
  readonly #folder: string;

  /** Throws a `StrongroomError` for settings that give no address. A call fails after a silence of `silenceMs`. */
  constructor(location: BucketLocation, silenceMs?: number) {
    const segments = location.pathPrefix.split("/").filter((segment) => segment !== "");
    if (segments.some((segment) => segment === "." || segment === "..") || !location.pathPrefix.isWellFormed()) {
      throw new BackupStoreError('the folder in a bucket must be valid text without the segments "." and ".."');
    }
    this.#location = location;
    this.#silenceMs = silenceMs;
    this.#client = new S3Client(location, silenceMs);
    this.#folder = segments.map((segment) => `${segment}/`).join("");
  }

  url(name: string): string {
    return bucketUrl(this.#location).href + (this.#folder + name).split("/").map(encodeURIComponent).join("/");
  }

  folder(name: string): BucketStore {
    return new BucketStore({ ...this.#location, pathPrefix: this.#folder + name }, this.#silenceMs);
  }

  async write(name: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<number> {
    const key = this.#folder + name;
    const send = (call: Omit<S3Call, "signal">) => this.#send(`write ${name}`, { ...call, key, signal });
    const headers = this.#headersOfNewFile();
    const tags: string[] = [];
    let uploadId = "";
    let bytes = 0;
    try {
      for await (const { body, isLast } of parts(chunks)) {
        bytes += body.length;
        if (isLast && uploadId === "") {
          await send({ method: "PUT", headers, body });
          return bytes;
        }
        uploadId ||= xmlText((await send({ method: "POST", query: { uploads: "" }, headers })).document, "UploadId");
        if (uploadId === "") throw new BackupStoreError(`cannot write ${name}: the S3 store opened no upload`);
        const sent = await send({ method: "PUT", query: { partNumber: String(tags.length + 1), uploadId }, body });
        tags.push(sent.headers.etag ?? "");
      }
      await send({ method: "POST", query: { uploadId }, headers: XML, body: completion(tags) }).catch(
        async (error: unknown) => {
          // If the response to a completion was lost, its repetition finds no upload.
          const files = await this.list(name, signal).catch(() => []);
          if (!files.some((file) => file.name === name && file.bytes === bytes)) throw error;
        },
      );
      return bytes;
    } catch (error) {
      // If this fails too, `removeUnfinished` finds the upload later.
      if (uploadId !== "") await this.#abort(key, uploadId, AbortSignal.timeout(ABORT_WAIT_MS)).catch(() => {});
      throw error;
    }
  }

  async *read(name: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    try {
      yield* this.#client.read(this.#folder + name, signal);
    } catch (cause) {
      throw this.#failure(`read ${name}`, cause);
    }
  }

  async list(prefix: string, signal: AbortSignal): Promise<StoredFile[]> {
    const files: StoredFile[] = [];
    let listedBytes = 0;
    for await (const page of this.#files({ prefix: this.#folder + prefix }, signal)) {
      const wanted = page.filter(({ name }) => name.startsWith(prefix));
      for (const { name } of wanted) listedBytes += 2 * name.length + BYTES_PER_FILE;
      if (listedBytes > MAX_LISTING_MIB * 2 ** 20) {
        throw new BackupStoreError(`cannot list the files: their names take more than ${MAX_LISTING_MIB} MiB`);
      }
      files.push(...wanted);
    }
    return files.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async *namesAfter(after: string, signal: AbortSignal): AsyncGenerator<string> {
    let last = Buffer.alloc(0);
    for await (const page of this.#pagesAfter(after, signal)) {
      // A caller may stop at any name, so it gets none from a page that is out of order.
      for (const { name } of page) {
        const bytes = Buffer.from(name);
        if (bytes.compare(last) <= 0)
          throw this.#failure(FILES.action, "the S3 store does not list them in the order of their names");
        last = bytes;
      }
      for (const { name } of page) if (name > after) yield name;
    }
  }

  async remove(name: string, signal: AbortSignal): Promise<void> {
    await this.#send(`remove ${name}`, { method: "DELETE", key: this.#folder + name, signal }).catch(ignoreMissing);
  }

  async removeUnfinished(isOurs: (name: string) => boolean, signal: AbortSignal): Promise<void> {
    for await (const page of this.#pages(UPLOADS, { uploads: "", prefix: this.#folder }, signal)) {
      for (const upload of xmlList(page, "Upload")) {
        const name = this.#nameOf(upload);
        if (name !== undefined && isOurs(name))
          await this.#abort(this.#folder + name, xmlText(upload, "UploadId"), signal);
      }
    }
  }

  /** May begin before `after`: a gateway to Azure refuses `start-after`, and then lists the whole folder. */
  async *#pagesAfter(after: string, signal: AbortSignal): AsyncGenerator<StoredFile[]> {
    const all = { prefix: this.#folder };
    let hasBegun = false;
    try {
      for await (const page of this.#files({ ...all, "start-after": this.#folder + after }, signal)) {
        hasBegun = true;
        yield page;
      }
    } catch (error) {
      if (hasBegun || !REFUSALS_OF_A_PARAMETER.includes(failureOf(error)?.status ?? 0)) throw error;
      yield* this.#files(all, signal);
    }
  }

  /** Yields the files of each page. */
  async *#files(selection: Record<string, string>, signal: AbortSignal): AsyncGenerator<StoredFile[]> {
    for await (const page of this.#pages(FILES, { "list-type": "2", ...selection, delimiter: "/" }, signal)) {
      yield xmlList(page, "Contents").flatMap((file) => {
        const name = this.#nameOf(file);
        // A part of the page's text would keep all of it in memory.
        return name === undefined ? [] : [{ name: Buffer.from(name).toString(), bytes: Number(xmlText(file, "Size")) }];
      });
    }
  }

  async *#pages(listing: Listing, query: Record<string, string>, signal: AbortSignal): AsyncGenerator<unknown> {
    const { action, markers } = listing;
    let position = {};
    for (;;) {
      const { root, document } = await this.#send(action, { method: "GET", query: { ...query, ...position }, signal });
      const isTruncated = xmlText(document, "IsTruncated");
      if (root !== listing.root || (isTruncated !== "true" && isTruncated !== "false")) {
        throw this.#failure(action, "the S3 store answers with something other than a listing");
      }
      yield document;
      if (isTruncated === "false") return;
      const next = Object.fromEntries(Object.entries(markers).map(([name, tag]) => [name, xmlText(document, tag)]));
      if (JSON.stringify(next) === JSON.stringify(position)) throw this.#failure(action, "the S3 store repeats a page");
      position = next;
    }
  }

  /** Undefined for an object that is not directly in the folder. */
  #nameOf(element: unknown): string | undefined {
    const key = xmlText(element, "Key");
    const name = key.slice(this.#folder.length);
    return key.startsWith(this.#folder) && name !== "" && !name.includes("/") ? name : undefined;
  }

  async #abort(key: string, uploadId: string, signal: AbortSignal): Promise<void> {
    await this.#send("abort an upload", { method: "DELETE", key, query: { uploadId }, signal }).catch(ignoreMissing);
  }

  #headersOfNewFile(): Record<string, string> {
    const { encryption, kmsKey } = this.#location;
    return {
      "content-type": "application/octet-stream",
      ...(encryption && { "x-amz-server-side-encryption": encryption }),
      ...(encryption === "aws:kms" && kmsKey && { "x-amz-server-side-encryption-aws-kms-key-id": kmsKey }),
    };
  }

  #send(action: string, call: S3Call): ReturnType<S3Client["send"]> {
    return this.#client.send(call).catch((cause: unknown) => {
      throw this.#failure(action, cause);
    });
  }

  #failure(action: string, cause: unknown): BackupStoreError {
    const place = `the bucket ${this.#location.bucket}`;
    return new BackupStoreError(`cannot ${action} in ${place}: ${asError(cause).message}`, { cause });
  }
}

const XML = { "content-type": "application/xml" };

/** Cuts a stream into parts. All parts share one buffer, so a part is valid until the next one is requested. */
async function* parts(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<{ body: Uint8Array; isLast: boolean }> {
  let buffer = Buffer.alloc(0);
  let length = 0;
  for await (let chunk of chunks) {
    while (chunk.length > 0) {
      if (length === PART_BYTES) {
        yield { body: buffer, isLast: false };
        length = 0;
      }
      const piece = chunk.subarray(0, PART_BYTES - length);
      if (length + piece.length > buffer.length) {
        // A file of one chunk, such as a segment, needs no buffer of a whole part.
        const larger = Buffer.allocUnsafe(length === 0 ? piece.length : PART_BYTES);
        buffer.copy(larger, 0, 0, length);
        buffer = larger;
      }
      buffer.set(piece, length);
      length += piece.length;
      chunk = chunk.subarray(piece.length);
    }
  }
  yield { body: buffer.subarray(0, length), isLast: true };
}

function completion(tags: readonly string[]): Uint8Array {
  const escaped = (tag: string): string => tag.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
  const list = tags.map((tag, at) => `<Part><PartNumber>${at + 1}</PartNumber><ETag>${escaped(tag)}</ETag></Part>`);
  return utf8(`<CompleteMultipartUpload>${list.join("")}</CompleteMultipartUpload>`);
}

function failureOf(error: unknown): ProviderError["failure"] | undefined {
  return (asError(error).cause as Partial<ProviderError> | undefined)?.failure;
}

function ignoreMissing(error: BackupStoreError): void {
  const code = failureOf(error)?.code;
  if (code !== "NoSuchKey" && code !== "NoSuchUpload") throw error;
}
