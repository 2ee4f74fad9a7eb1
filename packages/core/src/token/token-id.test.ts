import { fromUtf8, utf8 } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { storedId } from "./token-id.ts";

const ID = `hvs.${"a".repeat(37)}`;
const field = (number: number, bytes: readonly number[]) => {
  const { length } = bytes;
  return [number * 8 + 2, ...(length < 128 ? [length] : [128 + (length % 128), length >> 7]), ...bytes];
};
const signed = (id = ID) => field(3, field(1, [...utf8(id)]));
const mac = (length: number) => field(2, Array(length).fill(7));
const long = (...bytes: number[]) => `hvs.${Buffer.from(bytes).toString("base64url")}`;

describe("storedId", () => {
  it.each([
    ["of 64 characters", long(...signed())],
    ["of 512 characters", long(...signed(), ...mac(333))],
    ["with other fields", long(8, 1, ...mac(128), ...signed(), 32, 0)],
  ])("finds the id in a long form %s", (_, token) => {
    expect(fromUtf8(storedId(utf8(token)))).toBe(ID);
  });

  it.each([
    ["too few characters", long(...signed(ID.slice(0, -1)))],
    ["too many characters", long(...signed(), ...mac(334))],
    ["another prefix", long(...signed()).replace("hvs", "hvb")],
    ["another prefix inside", long(...signed(ID.replace("hvs", "hvb")))],
    ["another spelling", `${long(...signed())}=`],
    ["a number without an end", long(...signed(), 8, 128)],
    ["a field that is cut off", long(...signed(), 18, 2, 0)],
    ["a field of another type", long(...signed(), 9, 0)],
  ])("leaves a token with %s as it is", (_, token) => {
    expect(fromUtf8(storedId(utf8(token)))).toBe(token);
  });
});
