import { X509Certificate } from "node:crypto";
import { issue } from "@strongroom/network/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { newValidity, remainingValidity } from "./certificates.ts";
import type { Certificate } from "./types.ts";

const HOUR_MS = 3_600_000;
const { cert } = issue("web");
const certificate = { certificate: cert } as Certificate;
const { validFromDate, validToDate } = new X509Certificate(cert);
const [fromMs, toMs] = [validFromDate.getTime(), validToDate.getTime()];

describe("the lifetime of a new certificate", () => {
  it("does not depend on the local clock", () => {
    const serverMs = toMs - HOUR_MS;
    const property = fc.property(fc.integer({ min: -2 * HOUR_MS, max: 2 * HOUR_MS }), (skewMs) => {
      const { ttlSeconds } = newValidity({ fromMs, toMs }, { localMs: serverMs + skewMs, serverMs });
      expect(Math.abs(ttlSeconds - 3600)).toBeLessThanOrEqual(2);
    });
    fc.assert(property, { seed: 1, numRuns: 50 });
  });

  it.each([undefined, 0, toMs])(
    "follows the local clock if the response's time is missing or wrong: %#",
    (serverMs) => {
      expect(newValidity({ fromMs, toMs }, { localMs: toMs - HOUR_MS, serverMs }).ttlSeconds).toBe(3600);
    },
  );
});

describe("an older certificate", () => {
  it("is replaced if the local clock is before its start", () => {
    expect(remainingValidity(certificate, fromMs)?.ageSeconds).toBe(0);
    expect(remainingValidity(certificate, fromMs - HOUR_MS)).toBeUndefined();
  });
});
