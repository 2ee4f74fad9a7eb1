import { utf8 } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { approversIn, deleteShare, originOf, type Share, sharesOf, writeShare } from "./share-rows.ts";

const holder = { kind: "entity", id: "ann", name: "ann" } as const;
const SHARE: Share = { mountUuid: "m", folder: "a/", role: "viewer", holder };
const MOUNTS = (uuid: string) => ["m", "n"].includes(uuid);

function newStorage() {
  const rows = new Map<string, Uint8Array>();
  const storage: Parameters<typeof writeShare>[0] = {
    get: (path) => rows.get(path),
    decoded: (path, decode) => (rows.has(path) ? decode(rows.get(path) as Uint8Array) : undefined),
    put: (path, value) => void rows.set(path, value),
    delete: (path) => void rows.delete(path),
  };
  return { rows, storage };
}

describe("the rows of shares", () => {
  it.each<Partial<Share>>([
    { mountUuid: "n" },
    { folder: "b/" },
    { holder: { ...holder, id: "bob" } },
    { holder: { ...holder, kind: "group" } },
  ])("tell apart two that differ in %j, and leave only the empty index of approvers", (difference) => {
    const { rows, storage } = newStorage();
    const first = { ...SHARE, role: "approver" } as const;
    const second = { ...first, ...difference };
    for (const share of [first, first, second, SHARE]) writeShare(storage, share, MOUNTS);
    expect(approversIn(storage)).toEqual([first, second]);
    for (const share of [SHARE, first]) deleteShare(storage, share);
    expect([approversIn(storage), sharesOf(storage, second.holder)]).toEqual([[second], [second]]);
    deleteShare(storage, second);
    expect([approversIn(storage), rows.size]).toEqual([[], 1]);
  });

  it("give a holder at most 1,000, and make room by deleting one of a disabled mount", () => {
    const { rows, storage } = newStorage();
    const old = { ...SHARE, mountUuid: "n" };
    writeShare(storage, { ...old, origin: { role: "giver" } }, MOUNTS);
    const shares = [old, ...Array.from({ length: 999 }, (_, n) => ({ ...SHARE, folder: `${n}/` }))];
    const index = "share-holder/entity-ann";
    rows.set(
      index,
      utf8(
        Buffer.from(rows.get(index) ?? [])
          .toString()
          .replace(/\[.*\]/, JSON.stringify(shares)),
      ),
    );
    expect(() => writeShare(storage, SHARE, MOUNTS)).toThrow("a holder can have at most 1000");
    expect(originOf(storage, old)).toEqual({ role: "giver" });
    writeShare(storage, SHARE, (uuid) => uuid === "m");
    expect([sharesOf(storage, holder).length, originOf(storage, old)]).toEqual([1000, undefined]);
  });
});
