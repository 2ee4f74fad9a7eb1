import { type MsgApp, toNodeId } from "@strongroom/raft";
import { describe, expect, it } from "vitest";
import type { PeerMessage } from "../transport/message.ts";
import { CommitNotices } from "./commit-notices.ts";

const PEER = toNodeId(2);
const COMMIT = 5;

/** Returns whether the notice of `COMMIT` can wait, `afterMs` after the peer's request. It has been sent `sentIndex`. */
function canWait({ request = "MsgAppResp", afterMs = 0, sentIndex = COMMIT, isWatched = false }): boolean {
  let nowMs = 1_000;
  const notices = new CommitNotices({ nowMs: () => nowMs, isWatched: () => isWatched });
  const notice = (commit: number) => ({ to: PEER, index: sentIndex, commit, entries: [] }) as unknown as MsgApp;
  notices.canWait(notice(COMMIT - 1));
  notices.heard(PEER, { type: request } as PeerMessage);
  nowMs += afterMs;
  return notices.canWait(notice(COMMIT));
}

describe("the notice of a commit", () => {
  it("waits for the next message to a follower without requests", () => {
    expect(canWait({})).toBe(true);
  });

  it.each(["propose", "MsgReadIndex", "lease-request"])("goes at once for half a second after a %s", (request) => {
    expect(canWait({ request, afterMs: 499 })).toBe(false);
    expect(canWait({ request, afterMs: 500 })).toBe(true);
  });

  it.each(["MsgReadIndex", "lease-request"])("waits after a %s while later entries are in flight", (request) => {
    expect(canWait({ request, sentIndex: COMMIT + 1 })).toBe(true);
  });

  it("goes at once to a follower that writes or has watches, also while later entries are in flight", () => {
    expect(canWait({ request: "propose", sentIndex: COMMIT + 1 })).toBe(false);
    expect(canWait({ isWatched: true, sentIndex: COMMIT + 1 })).toBe(false);
  });
});
