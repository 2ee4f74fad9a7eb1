/** A restored cluster is reconciled without audit records only if the end of the old one is known. */
import { describe, expect, it } from "vitest";
import { HOLD, restored, works } from "./restored-site.ts";
import { Site } from "./site.ts";

describe("a restore to the end of the archived log", () => {
  it("is closed without records only if the operator says that the cluster ended there, and raises the numbers of CRLs", async () => {
    const old = await Site.open();
    await old.session("secrets enable pki", "write pki/root/generate/internal common_name=Root key_type=ec");
    const { site, tasks } = await restored(old, async () => {}, { reachedArchiveEnd: true });
    const conditions = async () => JSON.stringify(await site.read("sys/conditions"));
    expect(await site.session(`${HOLD} status`)).toMatch(/end of the archived log .*hold reconcile$/);
    expect(await conditions()).toContain("restore_unreconciled");
    for (const flags of ["", " -lost-at=2030-01-01T00:11:00Z"]) {
      expect(await site.session(`${HOLD} reconcile${flags}`)).toMatch(/It lacks .* of the (?:20m|1m).*no records/s);
      expect(await conditions()).toContain("restore_unreconciled");
    }
    expect(await site.session(`${HOLD} reconcile -lost-at=2030-01-01T00:05:00Z`)).toContain("still ran at");
    expect(await site.session(`${HOLD} reconcile -lost-at=2030-02-30T00:00:00Z`)).toContain("-lost-at takes a time");
    expect(await site.session(`${HOLD} reconcile -lost-at=2030-01-01T00:10:04Z`)).toMatchInlineSnapshot(`
      "$ operator raft hold reconcile -lost-at=2030-01-01T00:10:04Z
      The cluster has all writes up to 2030-01-01T00:10:00.000Z. It lacks those of the 4s from then to the loss.

      Published CRLs with higher numbers:
        pki/

      Nothing is left to do."
    `);
    expect(await tasks()).toEqual([]);
    expect(await conditions()).not.toMatch(/restore_unreconciled|restore_tasks/);
  });

  it("is closed without records after a closing mark", async () => {
    const { site, tasks } = await restored(await Site.open(), async () => {}, {
      reachedArchiveEnd: true,
      isClosed: true,
    });
    expect(await site.session(`${HOLD} reconcile`)).toContain("when the old one was stopped");
    expect(await tasks()).toEqual([]);
  });

  it("still repeats a revocation of the last seconds if it gets the records", async () => {
    const old = await Site.open();
    const { token } = await old.logIn("auth/token/create");
    const revoke = () => old.write("auth/token/revoke", { token });
    const { site, reconcile } = await restored(old, revoke, { reachedArchiveEnd: true });
    await reconcile();
    expect(await works(site.read("sys/mounts", { token }))).toBe(false);
  });
});
