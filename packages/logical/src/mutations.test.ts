import { JsonError, parseJson } from "@strongroom/json";
import { LogicalError, parseDuration, utf8 } from "@strongroom/runtime";
import { parseMutations, parseTextMutations } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { checkMatchCost } from "./glob.ts";
import { fromBase32 } from "./totp/base32.ts";
import { readOtpauthUrl } from "./totp/otpauth-url.ts";

describe("damaged input is accepted or refused, and causes no other error, in", () => {
  it("JSON", () => {
    const outcome = parseMutations({
      samples: [utf8('{"a":[1,-2.5e3,true,null],"é\\n":{"b":"\\ud83d\\ude00"}}')],
      parse: (bytes) => [parseJson(bytes), JSON.parse(Buffer.from(bytes).toString())],
      refusal: JsonError,
    });
    expect(outcome.refused).toBeGreaterThan(0);
  });

  it("durations", () => {
    const outcome = parseTextMutations({ samples: ["1h30m", "-1.5s", "50d", "90"], parse: parseDuration });
    expect(outcome.refused).toBeGreaterThan(0);
  });

  it("base32", () => {
    const outcome = parseTextMutations({ samples: ["JBSWY3DP EHPK-3PXP", "MZXW6==="], parse: fromBase32 });
    expect(outcome.refused).toBeGreaterThan(0);
  });

  it("otpauth URLs", () => {
    const outcome = parseTextMutations({
      samples: ["otpauth://totp/Shop:ada%40example.test?secret=JBSWY3DP&issuer=Shop&digits=6&period=30"],
      parse: readOtpauthUrl,
      refusal: LogicalError,
    });
    expect(outcome.refused).toBeGreaterThan(0);
  });
});

describe("checkMatchCost", () => {
  const names = (length: number): string[] => Array.from({ length }, (_, i) => `host-${i}.example.test`);

  it("admits a hundred names for ten thousand patterns, and refuses thousands", () => {
    expect(() => checkMatchCost(names(10_000), names(100))).not.toThrow();
    expect(() => checkMatchCost(names(10_000), names(2000))).toThrow(LogicalError);
  });
});
