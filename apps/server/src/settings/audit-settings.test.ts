import { statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { describe, expect, it } from "vitest";
import { parseServerConfigs } from "../config/index.ts";
import { auditSettings } from "./audit-settings.ts";

const GIB = 1024 ** 3;

function configWith(stream: string) {
  const source = `storage "raft" { path = "${tmpdir()}/not/made/yet" }
    listener "tcp" { tls_disable = true }
    audit_stream { ${stream} }`;
  return parseServerConfigs([{ name: "c.hcl", source }]);
}

describe("the retention of audit records", () => {
  it.each([
    ["4 GiB on a large volume", "", 100 * GIB, 4 * GIB],
    ["half of a small volume", "", 2 * GIB, GIB],
    ["two segments at least", "", GIB / 8, GIB / 8],
    ["what the operator has set", `retention_size = ${3 * GIB}`, 2 * GIB, 3 * GIB],
  ])("is %s", (_, stream, volumeBytes, expected) => {
    expect(auditSettings(configWith(stream), () => volumeBytes).retentionBytes).toBe(expected);
  });

  it("follows the volume on which the directory will be made", () => {
    const { blocks, bsize } = statfsSync(tmpdir());
    expect(auditSettings(configWith(""))).toEqual(auditSettings(configWith(""), () => blocks * bsize));
  });
});
