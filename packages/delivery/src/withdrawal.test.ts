import { describe, expect, it } from "vitest";
import { issuingMountOf } from "./withdrawal.ts";

describe("issuingMountOf", () => {
  it.each([
    ["pki/issue/web", "pki"],
    ["team/pki/sign/issue", "team/pki"],
    ["pki/issuer/next/sign/web", "pki"],
    ["pki/issuer/next/sign-verbatim", "pki"],
    ["pki/cel/issue/web", "pki"],
    ["cel/issue/web", "cel"],
    ["pki/root/sign-intermediate", undefined],
  ])("finds the mount of %s", (path, mount) => {
    expect(issuingMountOf(path)).toBe(mount);
  });
});
