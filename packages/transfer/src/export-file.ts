/**
 * An export as a file: lines of JSON (docs/formats/export.md), encrypted in the format of age (age-encryption.org), so that
 * the `age` program can decrypt it as well.
 */
import {
  closeSync,
  createReadStream,
  createWriteStream,
  existsSync,
  openSync,
  readSync,
  renameSync,
  rmSync,
} from "node:fs";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { ReadableStream } from "node:stream/web";
import { LocalError } from "@strongroom/client/commands";
import { asError, copyBytes, parseExactly, utf8 } from "@strongroom/runtime";
import type { Identity } from "age-encryption";
import { includes } from "./includes.ts";
import type { Entry, KvMount, LeftOut, Outline, ReadSecret, Secret, Source, Target } from "./items.ts";
import { POLICIES, Selection } from "./selection.ts";

const FORMAT = { format: "strongroom-export", version: 1 } as const;
const HEADER_BYTES_MAX = 64 * 1024;

/** One of them is given. */
export interface FileKeys {
  readonly passphrase?: string;
  /** Public keys (`age1…`) to encrypt for. */
  readonly recipients?: readonly string[];
  /** Secret keys (`AGE-SECRET-KEY-1…`) to decrypt with. */
  readonly identities?: readonly string[];
  /** The file's own key, which only the process that wrote the file knows. */
  readonly fileKey?: Uint8Array;
}

type Line =
  | typeof FORMAT
  | { readonly entry: Entry }
  | { readonly mount: KvMount }
  | { readonly left_out: LeftOut }
  | { readonly in: string; readonly secret: Secret };

export class ExportFileSource implements Source {
  readonly #path: string;
  readonly #keys: FileKeys;
  #identity: Promise<Identity> | undefined;

  constructor(path: string, keys: FileKeys) {
    this.#path = path;
    this.#keys = keys;
  }

  async outline(selection: Selection): Promise<Outline> {
    const notExported: LeftOut[] = [];
    const entries: Entry[] = [];
    const mounts = new Map<string, { readonly mount: KvMount; readonly names: string[] }>();
    for await (const line of this.#lines()) {
      if ("entry" in line && selection.includes(placeOf(line.entry))) entries.push(line.entry);
      if ("mount" in line && selection.includes(line.mount.path))
        mounts.set(line.mount.path, { mount: line.mount, names: [] });
      if ("secret" in line) mounts.get(line.in)?.names.push(line.secret.name);
      if ("left_out" in line) notExported.push(line.left_out);
    }
    return { entries, mounts: [...mounts.values()], leftOut: [], unread: new Map(), notExported };
  }

  async *secrets(mount: KvMount, names: readonly string[]): AsyncIterable<ReadSecret> {
    const wanted = new Set(names);
    for await (const line of this.#lines()) {
      if (!("secret" in line) || line.in !== mount.path || !wanted.has(line.secret.name)) continue;
      yield { name: line.secret.name, read: async () => line.secret };
    }
  }

  async *#lines(): AsyncIterable<Line> {
    this.#identity ??= identityOf(this.#path, this.#keys);
    const identity = await this.#identity;
    const { Decrypter } = await import("age-encryption");
    const decrypter = new Decrypter();
    decrypter.addIdentity(identity);
    const decoder = new TextDecoder();
    let rest = "";
    let first = true;
    try {
      const clear = await decrypter.decrypt(Readable.toWeb(createReadStream(this.#path)) as ReadableStream<Uint8Array>);
      for await (const bytes of clear as ReadableStream<Uint8Array>) {
        const lines = (rest + decoder.decode(bytes, { stream: true })).split("\n");
        rest = lines.pop() ?? "";
        for (const text of lines) {
          const line = parseExactly(text) as Line;
          if (first && !("format" in line && line.format === FORMAT.format && line.version === FORMAT.version)) {
            throw new Error("this version of strongroom does not know its format");
          }
          first = false;
          yield line;
        }
      }
    } catch (cause) {
      throw new LocalError(`Cannot read ${this.#path}: ${asError(cause).message}.`, { cause });
    }
  }
}

/**
 * Finds the file's key once, because deriving it from a passphrase takes a second and the file is read several times.
 * Throws `LocalError`.
 */
async function identityOf(path: string, { passphrase, identities = [], fileKey }: FileKeys): Promise<Identity> {
  if (fileKey !== undefined) return { unwrapFileKey: () => fileKey };
  const { Decrypter } = await import("age-encryption");
  const header = headerOf(path);
  if (header === undefined) throw new LocalError(`${path} is not a file of \`strongroom export\`.`);
  const decrypter = new Decrypter();
  if (passphrase !== undefined) decrypter.addPassphrase(passphrase);
  for (const identity of identities) decrypter.addIdentity(identity);
  try {
    const key = await decrypter.decryptHeader(header);
    return { unwrapFileKey: () => key };
  } catch (cause) {
    throw new LocalError(`Cannot decrypt ${path}: the passphrase or the secret key is another one.`, { cause });
  }
}

/** The header of an age file, up to the line with its MAC. */
function headerOf(path: string): Uint8Array | undefined {
  const start = Buffer.alloc(HEADER_BYTES_MAX);
  let length: number;
  try {
    const file = openSync(path, "r");
    length = readSync(file, start);
    closeSync(file);
  } catch (cause) {
    throw new LocalError(`Cannot read ${path}: ${asError(cause).message}`, { cause });
  }
  const header = /^age-encryption\.org\/v1\n(?:[^\n]*\n)*?---[^\n]*\n/.exec(start.toString("latin1", 0, length));
  return header === null ? undefined : start.subarray(0, header[0].length);
}

/** The name by which `-only` selects an entry. */
function placeOf({ kind, path }: Entry): string {
  if (kind === "policy") return POLICIES;
  const [, mount = path] = /^sys\/(?:mounts\/)?(.*)$/.exec(path) ?? [];
  if (kind === "mount" || kind === "auth method") return `${mount}/`;
  return path.replace(/(?:config|role\/[^/]+(?:\/role-id)?|users\/[^/]+)$/, "");
}

export class ExportFileTarget implements Target {
  readonly #path: string;
  #keys: FileKeys;
  readonly #part: string;
  #opened: Promise<OpenFile> | undefined;
  /** Read back from the complete file, by path. */
  #stored: ReadonlyMap<string, Entry> | undefined;

  /** Throws `LocalError` if the file exists. */
  constructor(path: string, keys: FileKeys) {
    if (existsSync(path)) throw new LocalError(`${path} exists already. Remove it, or give another name.`);
    this.#path = path;
    this.#keys = keys;
    this.#part = `${path}.part`;
  }

  async stateOf({ path, body }: Entry): Promise<"absent" | "different" | "same"> {
    const found = this.#stored?.get(path);
    return found === undefined ? "absent" : includes(found.body, body) ? "same" : "different";
  }

  async namesIn(): Promise<undefined> {
    return undefined;
  }

  async refusalOf(): Promise<undefined> {
    return undefined;
  }

  async unknownAccessors(): Promise<readonly string[]> {
    return [];
  }

  async putEntry(entry: Entry): Promise<void> {
    await this.#put({ entry });
    const [, mount] = /^sys\/mounts\/(.*)$/.exec(entry.path) ?? [];
    const options = entry.body["options"] as Readonly<Record<string, string>>;
    if (mount !== undefined) await this.#put({ mount: { path: `${mount}/`, versioned: options["version"] === "2" } });
  }

  async putSecret(mount: KvMount, secret: Secret): Promise<readonly string[]> {
    await this.#put({ in: mount.path, secret });
    return [];
  }

  async finish(missing: readonly LeftOut[]): Promise<Source> {
    for (const item of missing) await this.#put({ left_out: item });
    this.#opened ??= this.#open();
    const { writer, written } = await this.#opened;
    await Promise.all([writer.close().catch(() => {}), written]);
    renameSync(this.#part, this.#path);
    const source = new ExportFileSource(this.#path, this.#keys);
    this.#stored = new Map((await source.outline(new Selection())).entries.map((entry) => [entry.path, entry]));
    return source;
  }

  async #put(line: Line): Promise<void> {
    this.#opened ??= this.#open();
    await append(await this.#opened, line);
  }

  async #open(): Promise<OpenFile> {
    const { Encrypter } = await import("age-encryption");
    const encrypter = new Encrypter();
    if (this.#keys.passphrase !== undefined) encrypter.setPassphrase(this.#keys.passphrase);
    for (const [i, recipient] of (this.#keys.recipients ?? []).entries()) {
      try {
        encrypter.addRecipient(recipient);
      } catch {
        // The message does not repeat the value: it may be the secret key.
        throw new LocalError(`Invalid -recipient (number ${i + 1}): give a public key of age, which begins with age1.`);
      }
    }
    if (this.#keys.recipients !== undefined) {
      // Public keys cannot decrypt the file for the comparison. This recipient keeps the file's key, and adds no stanza.
      encrypter.addRecipient({
        wrapFileKey: (fileKey) => {
          this.#keys = { fileKey: copyBytes(fileKey) };
          return [];
        },
      });
    }
    const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
    const encrypted = (await encrypter.encrypt(readable)) as ReadableStream<Uint8Array>;
    const write = async (): Promise<void> => {
      rmSync(this.#part, { force: true });
      const file = createWriteStream(this.#part, { mode: 0o600, flags: "wx", flush: true });
      await pipeline(Readable.fromWeb(encrypted), file);
    };
    const written = write().catch((cause: unknown) => {
      throw new LocalError(`Cannot write ${this.#path}: ${asError(cause).message}`, { cause });
    });
    written.catch(() => {});
    const opened = { writer: writable.getWriter(), written };
    await append(opened, FORMAT);
    return opened;
  }
}

interface OpenFile {
  readonly writer: WritableStreamDefaultWriter<Uint8Array>;
  /** Resolves when the file is complete on disk. */
  readonly written: Promise<void>;
}

/** An error of the file, such as a full disk, ends the wait. It also fails the writer, but only `written` names the file. */
async function append({ writer, written }: OpenFile, line: Line): Promise<void> {
  await Promise.race([writer.write(utf8(`${JSON.stringify(line)}\n`)).catch(() => written), written]);
}
