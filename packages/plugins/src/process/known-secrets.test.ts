import { VirtualTime } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { KnownSecrets } from "./known-secrets.ts";

function knowing(...texts: string[]): KnownSecrets {
  const secrets = new KnownSecrets(new VirtualTime());
  for (const text of texts) secrets.add(text);
  return secrets;
}

describe("KnownSecrets", () => {
  it("leaves no secret in a text, and keeps the rest", () => {
    const word = fc.stringMatching(/^[XY]{1,6}$/);
    fc.assert(
      fc.property(fc.array(word, { minLength: 1 }), (words) => {
        const redacted = knowing(...words).redact(`before ${words.join("")} after`);
        expect(redacted).toBe("before [redacted] after");
      }),
      { seed: 1 },
    );
  });

  it.each([String.raw`a\"b \u003cc@d`, String.raw`a\"b <c@d`, "a%22b%20%3Cc%40d", "a%22b+%3Cc%40d", "a%22b%20%3Cc@d"])(
    "knows the form %s",
    (form) => {
      expect(knowing('a"b <c@d').redact(`(${form})`)).toBe("([redacted])");
    },
  );

  it("knows each line of a key", () => {
    expect(knowing("BEGIN\nMIIEvQIBADAN\nEND").redact("bad line MIIEvQIBADAN")).toBe("bad line [redacted]");
  });

  it("redacts a text before it shortens it", () => {
    expect(knowing("long-password").quote("at\nlong-password", 8)).toBe("at [reda…");
  });

  it("forgets a secret some time after its last holder has released it", () => {
    const time = new VirtualTime();
    const secrets = new KnownSecrets(time);
    const [first, second] = [secrets.add("sesame"), secrets.add("sesame")];
    first();
    first();
    time.advance(60_000);
    second();
    expect(secrets.redact("sesame")).toBe("[redacted]");
    time.advance(60_000);
    expect(secrets.redact("sesame")).toBe("sesame");
  });
});
