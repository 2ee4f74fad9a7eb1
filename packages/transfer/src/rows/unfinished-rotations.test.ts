import { expect, it } from "vitest";
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import { StoredJson } from "../snapshot/stored-json.ts";
import { pendingRootPassword } from "./unfinished-rotations.ts";

it.each([
  ["shop", "current", "next", "next"],
  ["shop", "next", "next", "next"],
  ["shop", "current", "current", ""],
  ["shop", "earlier", "next", ""],
  ["other", "current", "next", ""],
])(
  "reads a logged rotation of %s from %j to %j as the pending password %j",
  (ConnectionName, OldPassword, NewPassword, pending) => {
    const json = () => new StoredJson({ type: "rotateRootWALKey", data: { ConnectionName, OldPassword, NewPassword } });
    const mount = { rows: { folder: () => ({ all: () => [{ json }] }) } } as unknown as SnapshotMount;
    expect(pendingRootPassword(mount, { name: "shop", password: "current" })).toBe(pending);
  },
);
