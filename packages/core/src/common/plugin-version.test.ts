import { expect, it } from "vitest";
import { canonicalVersion, compareVersions } from "./plugin-version.ts";

it("a version has one spelling, and other texts have none", () => {
  const given = ["", "1", "v01.2", "1.2.3-rc.1+build-7"];
  expect(given.map(canonicalVersion)).toEqual(["", "v1.0.0", "v1.2.0", "v1.2.3-rc.1+build-7"]);
  for (const text of ["v", "1.", "1.2.3.4", "1.2.3-", "1.2.3+a..b", " 1", "latest"])
    expect(canonicalVersion(text), text).toBeUndefined();
});

it("each pair of versions is in the order of their releases", () => {
  const ascending = [
    "",
    "v0.9.0",
    "v0.10.0-2",
    "v0.10.0-11",
    "v0.10.0-rc",
    "v0.10.0-rc.1",
    "v0.10.0-rc.x",
    "v0.10.0",
    "v0.10.0+b",
    "v1.0.0",
  ];
  for (const [i, left] of ascending.entries()) {
    for (const [k, right] of ascending.entries())
      expect(Math.sign(compareVersions(left, right)), `${left} ${right}`).toBe(Math.sign(i - k));
  }
});
