import { describe, expect, it } from "vitest";
import { durationText, erasedByWrite, lifetimeSeconds, lossesOfCopy, versionsKept } from "./retention.ts";

const settings = (max: number, after = "0s") => ({
  max_versions: max,
  delete_version_after: after,
  cas_required: false,
});

describe("the retention of versions", () => {
  it("follows the secret's limit, then the engine's, and is unknown without either", () => {
    expect(versionsKept(settings(20), settings(3))).toBe(20);
    expect(versionsKept(settings(1), undefined)).toBe(1);
    expect(versionsKept(settings(0), settings(3))).toBe(3);
    expect(versionsKept(settings(0), settings(0))).toBe(10);
    expect(versionsKept(settings(0), undefined)).toBeUndefined();
    expect(versionsKept(undefined, settings(3))).toBeUndefined();
  });

  it("takes versions from a copy only if its engine may keep fewer than the source's", () => {
    expect(lossesOfCopy(settings(0), settings(100))).toEqual([expect.stringContaining("only 10 versions")]);
    expect(lossesOfCopy(settings(20), null)).toEqual([expect.stringContaining("only 20 versions")]);
    expect(lossesOfCopy(settings(10), settings(0))).toEqual([]);
    expect(lossesOfCopy(settings(1, "720h0m0s"))).toEqual([expect.stringContaining("after 30 days")]);
  });

  it("erases deleted versions too, but none that is destroyed already", () => {
    const live = { created_time: "", deletion_time: "", destroyed: false };
    const versions = { 3: live, 4: { ...live, destroyed: true }, 5: { ...live, deletion_time: "2020-01-01" }, 6: live };
    const erased = [1, 2, 4, 5].map((kept) => erasedByWrite({ versions, current_version: 6 }, kept));
    expect(erased).toEqual([[3, 5, 6], [3, 5], [3], []]);
  });

  it.each([
    ["0s", "0s", "0 days"],
    ["720h0m0s", "0s", "30 days"],
    ["720h0m0s", "1h30m0s", "90 minutes"],
    ["1s", "1h0m0s", "1 second"],
    ["1h0m0s", "-1s", "0 days"],
  ])("gives a version of a secret with %s in an engine with %s a life of %s", (secret, engine, text) => {
    expect(durationText(lifetimeSeconds(settings(0, secret), settings(0, engine)))).toBe(text);
  });
});
