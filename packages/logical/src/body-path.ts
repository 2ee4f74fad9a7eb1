/** Paths that a client gives in a body. No listener checks them, so they could name a secret that no request can reach. */
import { LogicalError, utf8 } from "@strongroom/runtime";
import { checkPath } from "./router.ts";

/** The limits of a request's path. */
const MAX_BYTES = 4096;
const MAX_SEGMENTS = 64;

/** Characters that can disguise a name, and halves of surrogate pairs, which UTF-8 cannot encode. */
const INVISIBLE = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/u;

/** Works like `checkPath`, and also applies the rules that only the listeners have. Throws `LogicalError` invalid_path. */
export function checkBodyPath(path: string): void {
  if (path.length > MAX_BYTES || (path.length * 3 > MAX_BYTES && utf8(path).length > MAX_BYTES)) {
    throw new LogicalError("invalid_path", `the path is longer than ${MAX_BYTES} bytes`);
  }
  if (path.split("/").length > MAX_SEGMENTS) {
    throw new LogicalError("invalid_path", `the path has more than ${MAX_SEGMENTS} segments`);
  }
  checkPath(path);
  if (INVISIBLE.test(path)) throw new LogicalError("invalid_path", "the path contains an invisible character");
}
