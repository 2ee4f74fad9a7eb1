/** A client certificate and its key in files, which another program may renew at any time. */

import type { Clock } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { renewalProblem } from "./certificate-renewal.ts";
import { secureContextOf } from "./client-tls.ts";
import { stampOf } from "./file-stamp.ts";

/** A certificate and its key, in PEM. */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

/**
 * Reads the files, and returns a function that gives their current pair: the same object until they change. Only the first
 * read throws. Later, files that are missing or do not fit together are being replaced, so the previous pair stays. It
 * also stays while the new certificate is outside its dates.
 */
export function followKeyPair(files: KeyPair, read: (path: string) => string, clock: Clock = nodeClock): () => KeyPair {
  const readPair = (): KeyPair => ({ cert: read(files.cert), key: read(files.key) });
  let stamp = stampOf([files.cert, files.key]);
  let pair = readPair();
  return () => {
    const now = stampOf([files.cert, files.key]);
    if (now === undefined || now === stamp) return pair;
    try {
      const renewed = readPair();
      if (renewed.cert === "" || renewed.key === "") return pair;
      secureContextOf({ ...renewed, insecure: true });
      if (renewalProblem({ current: pair.cert, next: renewed.cert }, clock.wallMs()) !== undefined) return pair;
      [stamp, pair] = [now, renewed];
    } catch {
      // The next call tries again.
    }
    return pair;
  };
}
