import { describe, expect, it } from "vitest";
import { parseTimeMs } from "./point-in-time.ts";

describe("parseTimeMs", () => {
  it.each(["2027-02-30T00:00:00Z", "2027-02-29", "2027-04-31T12:00+02:00", "2027-13-01"])("refuses %s", (text) => {
    expect(parseTimeMs(text)).toBeUndefined();
  });

  it("takes a leap day, also where it is another day in UTC", () => {
    expect(parseTimeMs("2028-02-29T23:30:00-01:00")).toBe(Date.UTC(2028, 2, 1, 0, 30));
  });
});
