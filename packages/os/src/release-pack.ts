/**
 * A pack has all that a release loads late, in one file: its modules, the console and the manual (ADR 121). It begins with the
 * length of its index in four bytes. The index is JSON, and gives the offset and the length of each file after it.
 *
 * A new thread gets `openPack` and `importFromPack` as source text, because it may read no installed file. So these two
 * functions use nothing else of this module.
 */

export interface Pack {
  /** The paths of the files below `lib`, with forward slashes. */
  names(): readonly string[];
  has(name: string): boolean;
  /** Throws if the pack has no such file, or is cut short. */
  read(name: string): Buffer;
}

type Index = Readonly<Record<string, readonly [offset: number, length: number]>>;

export function encodePack(files: ReadonlyMap<string, Uint8Array>): Buffer {
  const index: Record<string, Index[string]> = {};
  let offset = 0;
  for (const [name, { length }] of files) {
    index[name] = [offset, length];
    offset += length;
  }
  const head = Buffer.from(JSON.stringify(index));
  const length = Buffer.alloc(4);
  length.writeUInt32BE(head.length);
  return Buffer.concat([length, head, ...files.values()]);
}

/** Reads the index of the pack that is open as `descriptor`. Several threads can share the descriptor. */
export function openPack(descriptor: number): Pack {
  const { readSync } = process.getBuiltinModule("node:fs");
  const readAt = (position: number, length: number): Buffer => {
    const bytes = Buffer.alloc(length);
    for (let done = 0; done < length; ) {
      const count = readSync(descriptor, bytes, done, length - done, position + done);
      if (count === 0) throw new Error("the pack of this release is cut short: install Strongroom again");
      done += count;
    }
    return bytes;
  };
  const indexBytes = readAt(0, 4).readUInt32BE();
  const index = JSON.parse(readAt(4, indexBytes).toString()) as Index;
  return {
    names: () => Object.keys(index),
    has: (name) => Object.hasOwn(index, name),
    read(name) {
      const place = index[name];
      if (place === undefined) throw new Error(`the pack of this release has no file ${name}`);
      return readAt(4 + indexBytes + place[0], place[1]);
    },
  };
}

/** Makes this thread take the modules of a pack from there. They keep their URLs below `libUrl`, which ends with a slash. */
export function importFromPack(pack: Pack, libUrl: string): void {
  const { pathToFileURL } = process.getBuiltinModule("node:url");
  const isPacked = (url: string): boolean => url.startsWith(libUrl) && pack.has(url.slice(libUrl.length));
  process.getBuiltinModule("node:module").registerHooks({
    resolve(specifier, context, next) {
      const url = specifier.startsWith("/") ? pathToFileURL(specifier) : URL.parse(specifier, context.parentURL);
      return url !== null && isPacked(url.href)
        ? { url: url.href, format: "module", shortCircuit: true }
        : next(specifier, context);
    },
    load: (url, context, next) =>
      isPacked(url)
        ? { format: "module", source: pack.read(url.slice(libUrl.length)).toString(), shortCircuit: true }
        : next(url, context),
  });
}
