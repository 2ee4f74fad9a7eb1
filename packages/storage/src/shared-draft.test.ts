import { describe, expect, it } from "vitest";
import type { CommandDraft } from "./command.ts";
import { feedPlaceholder } from "./feed-key.ts";
import { LIMITS } from "./limits.ts";
import { SharedDraft } from "./shared-draft.ts";

const keys = (length: number) => Array.from({ length }, (_, n) => Uint8Array.of(0x20, n >> 8, n));
const appended = { kind: "put", key: feedPlaceholder(0), term: 0, value: Uint8Array.of(1) } as const;

describe("SharedDraft", () => {
  it.each<[number, (count: number) => Partial<CommandDraft>]>([
    [LIMITS.mutations, (count) => ({ mutations: keys(count).map((key) => ({ kind: "delete", key })) })],
    [LIMITS.guards, (count) => ({ guards: keys(count).map((key) => ({ kind: "absent", key })) })],
    [256, (count) => ({ mutations: Array(count).fill(appended) })],
  ])("fills a command exactly to its limit of %i", (limit, part) => {
    const shared = new SharedDraft();
    expect([limit, 1].map((count) => shared.add({ guards: [], mutations: [], ...part(count) }))).toEqual([true, false]);
  });
});
