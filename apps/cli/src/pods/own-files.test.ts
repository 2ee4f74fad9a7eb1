import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import { processTerminal } from "../input/terminal.ts";
import { scriptedRelease, serving } from "../testing/scripted-release.ts";
import { handOverKeys } from "./own-files.ts";
import { carryOut } from "./plan.ts";
import { planReplacement } from "./replace.ts";
import { planScale } from "./scale.ts";

async function holding(pod: string, files: readonly string[]) {
  const scripted = await scriptedRelease([serving(), serving(), serving()]);
  for (const file of files.map((name) => join(scripted.volume(pod), name))) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, "content\n");
  }
  const printed: string[] = [];
  const out = (text: string | Uint8Array) => void printed.push(text.toString());
  const terminal = { ...processTerminal(), ask: undefined, out, outBytes: async (bytes: Uint8Array) => out(bytes) };
  return { ...scripted, terminal, printed };
}

describe("the deletion of a claim", () => {
  it("is planned with what only that claim has", async () => {
    const { cluster } = await holding("s-2", ["backups/a.snap", "data/audit/1", "data.old-1/wal", "data/wal"]);
    for (const { notice } of [await planReplacement(cluster, "s-2"), await planScale(cluster, 1)])
      expect(notice).toMatch(/^Only the claim of s-2 has: the node's audit records; .*data.old-1/);
  });

  it.each(["data", "data.old-1", "data/before-recovery-1"])(
    "waits until a key in %s is handed over",
    async (folder) => {
      const { cluster, release, terminal, printed } = await holding("s-0", [`${folder}/recovery-key`]);
      for (const yes of [false, true]) {
        await expect(planReplacement(cluster, "s-0")).rejects.toThrow("kubernetes recovery-key");
        expect(await handOverKeys(terminal, release, { yes })).toBe(yes);
        expect(printed.splice(0)[0]).toContain("Recovery Key: content\n");
      }
      expect(await planReplacement(cluster, "s-0")).toMatchObject({ needsConsent: false });
    },
  );

  it("needs -yes if it may have the recovery key and cannot be seen", async () => {
    const { api, cluster, release, terminal } = await holding("s-0", []);
    release.podConfig = async () => 'initialize "admin" {}';
    api.objects = api.objects.filter(({ metadata }) => metadata.name !== "s-0");
    const plan = await planReplacement(cluster, "s-0");
    expect(plan.notice).toMatch(/not seen.*ONLY RECOVERY KEY/);
    await expect(carryOut(terminal, { ...plan, async authorize() {} }, { plan: false, yes: false })).rejects.toThrow(
      "add -yes",
    );
    expect([await handOverKeys(terminal, release, { yes: true }), api.changes]).toEqual([false, []]);
  });
});
