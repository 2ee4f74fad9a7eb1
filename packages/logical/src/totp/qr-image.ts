/** QR codes as PNG images (ISO/IEC 15948) with one bit a pixel. */
import { crc32, deflateSync } from "node:zlib";
import { concatBytes, LogicalError, latin1 } from "@strongroom/runtime";

/** Modules that stay white around a code, so that readers find it. */
const MARGIN = 4;
const SIGNATURE = Uint8Array.of(0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a);

/** A square of `size` pixels. Throws `LogicalError` if the code does not fit. */
export async function qrImage(text: string, size: number): Promise<Buffer> {
  const { encodeQR } = await import("qr");
  let modules: readonly (readonly boolean[])[];
  try {
    modules = encodeQR(text, "raw", { ecc: "medium", border: MARGIN });
  } catch (cause) {
    throw new LogicalError("invalid_request", "issuer, account_name and key are too long for a QR code", { cause });
  }
  const scale = Math.floor(size / modules.length);
  if (scale < 1) {
    throw new LogicalError("invalid_field", `the qr_size value must be 0, or at least ${modules.length} for this key`);
  }
  const start = Math.floor((size - scale * modules.length) / 2);
  const moduleAt = (pixel: number): number => Math.floor((pixel - start) / scale);
  const rowBytes = 1 + Math.ceil(size / 8);
  // Each row begins with the number of its filter, 0 for none.
  const pixels = Buffer.alloc(rowBytes * size);
  for (let y = 0; y < size; y++) {
    const row = modules[moduleAt(y)];
    for (let x = 0; x < size; x++) {
      if (row?.[moduleAt(x)] === true) continue;
      const at = y * rowBytes + 1 + (x >> 3);
      pixels.writeUInt8(pixels.readUInt8(at) | (0x80 >> (x & 7)), at);
    }
  }
  const header = Buffer.alloc(13);
  header.writeUInt32BE(size, 0);
  header.writeUInt32BE(size, 4);
  header[8] = 1; // bits a pixel, in shades of grey
  return Buffer.concat([SIGNATURE, chunk("IHDR", header), chunk("IDAT", deflateSync(pixels)), chunk("IEND")]);
}

function chunk(type: string, data: Uint8Array = new Uint8Array(0)): Uint8Array {
  const body = concatBytes([latin1(type), data]);
  const ends = Buffer.alloc(8);
  ends.writeUInt32BE(data.length, 0);
  ends.writeUInt32BE(crc32(body), 4);
  return concatBytes([ends.subarray(0, 4), body, ends.subarray(4)]);
}
