/** Reads the files of a tar archive, with the long names of GNU and pax. */
import { decodeTarHeader, TAR_BLOCK_BYTES, tarPadding } from "@strongroom/runtime/tar";
import { LeakScanError } from "../errors.ts";
import type { ByteReader, Chunks } from "./byte-reader.ts";

const TYPE_AT = 156;
const MAGIC_AT = 257;
const EXTENSION_BYTES_MAX = 1024 * 1024;

export function isTar(head: Buffer): boolean {
  const hasMagic = head.length >= TAR_BLOCK_BYTES && head.toString("latin1", MAGIC_AT, MAGIC_AT + 5) === "ustar";
  return hasMagic && decodeTarHeader(head.subarray(0, TAR_BLOCK_BYTES)) !== undefined;
}

/** Calls `visit` for each entry with content. Throws `LeakScanError` for a damaged archive. */
export async function forEachFile(
  reader: ByteReader,
  visit: (name: string, content: Chunks) => Promise<void>,
): Promise<void> {
  let longName: string | undefined;
  for (let block = await reader.read(TAR_BLOCK_BYTES); block.length > 0; block = await reader.read(TAR_BLOCK_BYTES)) {
    // Another archive may follow the zeros at the end of one.
    if (block.every((byte) => byte === 0)) continue;
    const header = block.length === TAR_BLOCK_BYTES ? decodeTarHeader(block) : undefined;
    if (header === undefined) throw new LeakScanError("the tar archive is damaged");
    const type = block.toString("latin1", TYPE_AT, TYPE_AT + 1);
    if ((type === "L" || type === "x") && header.bytes <= EXTENSION_BYTES_MAX) {
      const content = await reader.read(header.bytes);
      longName = type === "L" ? textOf(content) : /^\d+ path=(.*)$/m.exec(content.toString())?.[1];
    } else {
      const name = longName ?? header.name;
      longName = undefined;
      if (header.bytes > 0) await reader.part(header.bytes, (content) => visit(name.replace(/^\.\//, ""), content));
    }
    await reader.read(tarPadding(header.bytes));
  }
}

function textOf(field: Buffer): string {
  const end = field.indexOf(0);
  return field.toString("utf8", 0, end < 0 ? field.length : end);
}
