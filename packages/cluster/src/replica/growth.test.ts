import { utf8 } from "@strongroom/runtime";
import { encodeRow, KEY_KIND, type KeyKind, type Mutation, makeKey } from "@strongroom/storage";
import { describe, expect, it } from "vitest";
import { registrationMutation } from "../state/registration.ts";
import { peerCommand } from "../testing/manual-replica.ts";
import { GrowthGate, LOGIN_ALLOWANCE_BYTES } from "./growth.ts";

const key = (name: string, kind: KeyKind = KEY_KIND.barrier) => makeKey(kind, utf8(name));
const put = (name: string, bytes: number, kind?: KeyKind): Mutation => ({
  kind: "put",
  key: key(name, kind),
  term: 1,
  value: new Uint8Array(bytes),
});
const remove = (name: string): Mutation => ({ kind: "delete", key: key(name) });

/** The store has the rows "a" of 1,000 bytes, "b" of 10 and "large" of 100,000. */
const rows = new Map(
  [
    ["a", 1_000],
    ["b", 10],
    ["large", 100_000],
  ].map(([name, bytes]) => [
    String(key(String(name))),
    encodeRow({ revision: { index: 1, position: 0 }, term: 1, value: new Uint8Array(Number(bytes)) }),
  ]),
);
const grows = (mutations: readonly Mutation[], sequence = 1) =>
  !new GrowthGate().takes(peerCommand(sequence, { mutations }), (asked) => rows.get(String(asked)));

describe("a command, when disks are nearly full", () => {
  it("grows the store if it adds a row, or much data to one, and deletes less", () => {
    expect(grows([put("new", 0)])).toBe(true);
    expect(grows([put("b", 300)])).toBe(true);
    expect(grows([put("new", 900), remove("b")])).toBe(true);
    expect(grows([put("new", 300, KEY_KIND.index)])).toBe(true);
  });

  it("grows the store temporarily if it replaces a large row by an equally large one", () => {
    expect(grows([put("large", 100_000)])).toBe(true);
    expect(grows([put("large", 60_000)])).toBe(false);
  });

  it("does not grow the store if it deletes, marks, overwrites, shrinks or changes nothing", () => {
    expect(grows([])).toBe(false);
    expect(grows([remove("a")])).toBe(false);
    expect(grows([remove("gone")])).toBe(false);
    expect(grows([put("b", 200)])).toBe(false);
    expect(grows([put("b", 200), put("0", 200, KEY_KIND.feed)])).toBe(false);
    expect(grows([put("a", 1_000)])).toBe(false);
    expect(grows([put("new", 900), remove("a")])).toBe(false);
    // Revoking a lease moves it in its index and makes its row slightly longer.
    expect(grows([put("b", 150), put("due later", 32, KEY_KIND.index), remove("due now")])).toBe(false);
  });

  it("does not grow the store if it writes only the cluster's own rows", () => {
    const own = [KEY_KIND.node, KEY_KIND.removedNode, KEY_KIND.joinToken, KEY_KIND.idempotencyKey, KEY_KIND.checkpoint];
    for (const kind of own) expect(grows([put("x", 5_000, kind)])).toBe(false);
    expect(grows([put("x", 5_000, KEY_KIND.idempotencyKey), remove("b")])).toBe(false);
    expect(grows([registrationMutation(2, [1])], 0)).toBe(false);
    expect(new GrowthGate().takes(Uint8Array.of(1, 2, 3), () => undefined)).toBe(true);
  });

  it("may be a login, until logins have used their allowance, which deletes replenish", () => {
    const gate = new GrowthGate();
    const takes = (mutations: readonly Mutation[]) =>
      gate.takes(peerCommand(1, { mutations }), (asked) => rows.get(String(asked)));
    const login = [put("t", 1_000, KEY_KIND.token), put("a", 100, KEY_KIND.accessor), put("lease", 800)];
    let logins = 0;
    while (takes(login)) logins++;
    expect(logins).toBeGreaterThan(LOGIN_ALLOWANCE_BYTES / 2_500);
    expect(logins).toBeLessThan(LOGIN_ALLOWANCE_BYTES / 1_900);
    for (let deletes = 0; deletes < 3; deletes++) expect(takes([remove("a")])).toBe(true);
    expect([takes(login), takes(login), takes(login)]).toEqual([true, false, false]);
    gate.reset();
    expect(takes(login)).toBe(true);
    expect(takes([put("t", 9_000, KEY_KIND.token)])).toBe(false);
    expect(takes([put("t", 10, KEY_KIND.token), put("u", 10, KEY_KIND.token)])).toBe(false);
  });
});
