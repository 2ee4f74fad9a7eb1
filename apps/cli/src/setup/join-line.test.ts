import { encodeJoinToken } from "@strongroom/cluster";
import { describe, expect, it } from "vitest";
import type { ServerApi } from "../http/server-api.ts";
import { createJoinLine, parseJoinLine } from "./join-line.ts";

describe("parseJoinLine", () => {
  it("returns what the line was made of, and refuses it with any one character mistyped", async () => {
    const token = encodeJoinToken({
      addresses: ["node-0.example.org:8201"],
      caFingerprint: "ab".repeat(32),
      id: new Uint8Array(16),
      secret: new Uint8Array(32),
    });
    const data: Record<string, object> = {
      "sys/storage/raft/join-token": { token },
      "sys/audit": { "file/": { options: { file_path: "/log/audit" } }, "out/": { options: { file_path: "stdout" } } },
      "sys/plan": { tls_names: ["vault.example.org"] },
    };
    const call = async ({ path }: { path: string }) => ({ json: { data: data[path] } });
    const seal = { type: "awskms", settings: { kms_key_id: "alias/strongroom" } };
    const { line } = await createJoinLine({ call } as unknown as ServerApi, { ttl: undefined, seal });
    expect(parseJoinLine(` ${line}\n`)).toEqual({
      token,
      folders: ["/log"],
      auditFiles: ["/log/audit"],
      altNames: ["vault.example.org"],
      seal,
    });
    for (let at = 0; at < line.length; at++) {
      const mistyped = `${line.slice(0, at)}${line[at] === "A" ? "z" : "A"}${line.slice(at + 1)}`;
      expect(() => parseJoinLine(mistyped)).toThrow(/mistyped|begins with/);
    }
  });
});
