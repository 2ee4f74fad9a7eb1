/** Writes a support bundle, as an archive or a folder that only its owner can read. Nothing is overwritten. */

import { mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { createPrivateDirectory, MODE, writePrivateFile } from "@strongroom/os";
import { utf8 } from "@strongroom/runtime";
import { encodeTarHeader, TAR_BLOCK_BYTES, tarPadding } from "@strongroom/runtime/tar";

const ARCHIVE_FOLDER = "strongroom-debug";

export function writeArchive(path: string, files: ReadonlyMap<string, string>, nowMs: number): void {
  const blocks = [...files].flatMap(([name, text]) => {
    const content = utf8(text);
    const header = encodeTarHeader({ name: `${ARCHIVE_FOLDER}/${name}`, bytes: content.length }, nowMs);
    return [header, content, new Uint8Array(tarPadding(content.length))];
  });
  const archive = gzipSync(Buffer.concat([...blocks, new Uint8Array(2 * TAR_BLOCK_BYTES)]));
  writePrivateFile(path, archive);
}

export function writeFolder(path: string, files: ReadonlyMap<string, string>): void {
  createPrivateDirectory(path);
  for (const [name, text] of files) {
    mkdirSync(dirname(join(path, name)), { recursive: true, mode: MODE.privateScript });
    writePrivateFile(join(path, name), text);
  }
}
