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
import { type Api, LocalError } from "@strongroom/client/commands";
import { parseExactly } from "@strongroom/json/exact";
import { createPrivateFile } from "@strongroom/os";
import { requireCreatable } from "@strongroom/os/files";
import { asError, utf8 } from "@strongroom/runtime";
import type { Encrypter, Identity } from "age-encryption";
import type { Exported } from "../import/plan.ts";
import type { KvMount, LeftOut, ReadSecret, Secret, Source, Target } from "../items.ts";
import { PacedApi } from "../paced-api.ts";
import { POLICIES, Selection } from "../selection.ts";
import { type Entry, FileObjects, type Restriction } from "./lines.ts";

const FORMAT = { format: "strongroom-export", version: 1 } as const;
const HEADER_BYTES_MAX = 64 * 1024;

/** One of them is given. */
export interface FileKeys {
  readonly passphrase?: string;
  /** Public keys (`age1…`) to encrypt for. */
  readonly recipients?: readonly string[];
  /** Secret keys (`AGE-SECRET-KEY-1…`) to decrypt with. */
  readonly identities?: readonly string[];
}

type Line =
  | typeof FORMAT
  | { readonly entry: Entry }
  | { readonly restriction: Restriction }
  | { readonly has_all_restrictions: boolean }
  | { readonly mount: KvMount }
  | { readonly left_out: LeftOut }
  | { readonly in: string; readonly secret: Secret };

export class ExportFileSource implements Source {
  readonly #path: string;
  readonly #keys: FileKeys;
  readonly #names = new Map<string, string[]>();
  #identity: Promise<Identity> | undefined;

  constructor(path: string, keys: FileKeys) {
    this.#path = path;
    this.#keys = keys;
  }

  /** Reads all but the values of the secrets. Throws `LocalError`, also if a selected part does not exist. */
  async read(asked: Selection): Promise<Exported> {
    const objects = new FileObjects(asked);
    const [notExported, kvMounts]: [LeftOut[], KvMount[]] = [[], []];
    const unknown = new Map([["identities and MFA", "The file does not say whether they restrict its logins"]]);
    unknown.set(POLICIES, "The file has none");
    for await (const line of this.#lines()) {
      if ("entry" in line) objects.addEntry(line.entry);
      if ("has_all_restrictions" in line || ("entry" in line && line.entry.kind === "policy")) unknown.delete(POLICIES);
      if ("restriction" in line) objects.addRestriction(line.restriction);
      if ("has_all_restrictions" in line && line.has_all_restrictions) unknown.clear();
      if ("mount" in line) this.#names.set(line.mount.path, []);
      if ("mount" in line && asked.includes(line.mount.path)) kvMounts.push(line.mount);
      if ("secret" in line) this.#names.get(line.in)?.push(line.secret.name);
      if ("left_out" in line) notExported.push(line.left_out);
    }
    asked.requireMatches();
    const [unread, selection] = [new Map(), new Selection([...objects.places], false)];
    if (!selection.mayInclude((place) => place.startsWith("auth/"))) unknown.clear();
    const from = {
      items: objects.items,
      unread,
      unknown,
      kvMounts,
      covered: new Set<string>(),
      restrictions: new Map(),
    };
    // A file has no endpoints, so the importer's further questions find nothing.
    const send: Api["send"] = async () => ({ status: 404, text: "", json: undefined });
    const source = new PacedApi({ send, call: send }, { address: this.#path, namespace: "", tokenAdvice: "", rate: 0 });
    return { from, unread, selection, leftOut: [], notExported, source, secrets: this };
  }

  async names({ path }: KvMount): Promise<readonly string[]> {
    return this.#names.get(path) ?? [];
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
async function identityOf(path: string, { passphrase, identities = [] }: FileKeys): Promise<Identity> {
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

export class ExportFileTarget implements Target {
  readonly #path: string;
  #keys: FileKeys;
  readonly #part: string;
  #opened: Promise<OpenFile> | undefined;

  /** Throws `LocalError` if the file exists. */
  constructor(path: string, keys: FileKeys) {
    if (existsSync(path)) throw new LocalError(`${path} exists already. Remove it, or give another name.`);
    this.#path = path;
    this.#keys = keys;
    this.#part = `${path}.part`;
  }

  /** Throws `LocalError` for an invalid recipient, or a folder that cannot take the file. It writes nothing. */
  async check(): Promise<void> {
    await this.#encrypter();
    try {
      requireCreatable(this.#path);
    } catch (cause) {
      throw this.#unwritable(cause);
    }
  }

  async putSecret(mount: KvMount, secret: Secret): Promise<readonly string[]> {
    await this.put({ in: mount.path, secret });
    return [];
  }

  async finish(names: readonly string[]): Promise<Source> {
    if (names.length > 0) await this.put({ left_out: { what: "paths", names, reason: "They could not be read" } });
    this.#opened ??= this.#open();
    const { writer, written } = await this.#opened;
    await Promise.all([writer.close().catch(() => {}), written]);
    renameSync(this.#part, this.#path);
    const source = new ExportFileSource(this.#path, this.#keys);
    // Reading authenticates each line.
    await source.read(new Selection());
    return source;
  }

  async put(line: Line): Promise<void> {
    this.#opened ??= this.#open();
    await append(await this.#opened, line);
  }

  #unwritable(cause: unknown): LocalError {
    return new LocalError(`Cannot write ${this.#path}: ${asError(cause).message}`, { cause });
  }

  async #encrypter(): Promise<Encrypter> {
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
    if (new Set(this.#keys.recipients?.map(isPostQuantum)).size > 1)
      throw new LocalError(
        "Give only post-quantum keys as -recipient, or none: any other key would undo their protection.",
      );
    return encrypter;
  }

  async #open(): Promise<OpenFile> {
    const encrypter = await this.#encrypter();
    const { recipients } = this.#keys;
    if (recipients !== undefined) {
      // Public keys cannot decrypt the file for the comparison. So it gets one more, whose secret key only this process has.
      const age = await import("age-encryption");
      const own = await (recipients.some(isPostQuantum) ? age.generateHybridIdentity() : age.generateX25519Identity());
      encrypter.addRecipient(await age.identityToRecipient(own));
      this.#keys = { identities: [own] };
    }
    const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
    const encrypted = (await encrypter.encrypt(readable)) as ReadableStream<Uint8Array>;
    const write = async (): Promise<void> => {
      rmSync(this.#part, { force: true });
      const file = createWriteStream(this.#part, { fd: createPrivateFile(this.#part), flush: true });
      await pipeline(Readable.fromWeb(encrypted), file);
    };
    const written = write().catch((cause: unknown) => {
      throw this.#unwritable(cause);
    });
    written.catch(() => {});
    const opened = { writer: writable.getWriter(), written };
    await append(opened, FORMAT);
    return opened;
  }
}

function isPostQuantum(recipient: string): boolean {
  return /^age1(?:tag)?pq1/.test(recipient);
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
