/** The trusted CAs in a file or a folder, which another program may replace at any time. */
import { usablePem } from "@strongroom/x509/pem";
import { stampOf } from "./file-stamp.ts";

/**
 * Reads the CAs, and returns a function that gives their current PEM. Only the first read throws. Later, a file that is
 * missing or has no certificate is being replaced, so the previous CAs stay.
 */
export function followAuthorities(path: string, read: (path: string) => string): () => string {
  let stamp = stampOf([path]);
  let pem = read(path);
  return () => {
    const now = stampOf([path]);
    if (now === undefined || now === stamp) return pem;
    try {
      const changed = read(path);
      if (usablePem(changed, ["certificate"]).length > 0) pem = changed;
      stamp = now;
    } catch {
      // The next call tries again.
    }
    return pem;
  };
}
