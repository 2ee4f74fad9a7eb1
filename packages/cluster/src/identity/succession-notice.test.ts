import { concatBytes } from "@strongroom/runtime";
import { nodeEntropy as entropy } from "@strongroom/runtime/node";
import { describe, expect, it } from "vitest";
import { createClusterCa, parseCertificate } from "./certificates.ts";
import { signSuccessionNotice, successorIn } from "./succession-notice.ts";

const old = createClusterCa({ clusterId: "a", entropy });
const certificate = parseCertificate(old.certificateDer);
const notice = signSuccessionNotice(old, "b");

describe("a succession notice", () => {
  it("counts only if the node's own CA has signed it", () => {
    const foreign = signSuccessionNotice(createClusterCa({ clusterId: "a", entropy }), "c");
    expect(successorIn(foreign, certificate)).toBeUndefined();
    expect(successorIn(concatBytes([foreign, notice]), certificate)).toBe("b");
  });

  it("proves nothing once it is cut or changed", () => {
    for (const at of notice.keys()) {
      expect(successorIn(notice.subarray(0, at), certificate)).toBeUndefined();
      expect(successorIn(notice.with(at, (notice[at] ?? 0) ^ 1), certificate)).toBeUndefined();
    }
  });
});
