import { describe, expect, it } from "vitest";
import { slowExpressions } from "./regular-expressions.ts";

describe("slowExpressions", () => {
  it.each(["/=+$/", "/%.*$/", "/^(a+)+$/", "/^ *(.*)$/", "/{{(.*?)}}/g", "/BEGIN(.*?)END/s", "new RegExp(text)"])(
    "refuses %s",
    (expression) => {
      expect(slowExpressions("a.ts", `\nuse(${expression});`)).toEqual([expect.stringMatching(/^a\.ts:2: /)]);
    },
  );

  it.each(["/^=+/", "/%.*/s", "/^[a-z]+$/", "/{{([^{}]*)}}/g", "/^CN=(.*)$/m", "/a+b/y"])(
    "accepts %s",
    (expression) => {
      expect(slowExpressions("a.ts", `use(${expression});`)).toEqual([]);
    },
  );
});
