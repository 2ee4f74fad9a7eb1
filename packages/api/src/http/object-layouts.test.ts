import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";

const PROGRAM = `
import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import { settleObjectLayouts } from "${new URL("./object-layouts.ts", import.meta.url).href}";
const exchange = () => new ServerResponse(new IncomingMessage(new Socket()));
settleObjectLayouts();
for (let i = 0; i < 30; i++) {
  if (i % 3 === 0) exchange();
  await setImmediate();
  gc();
}
const response = exchange();
console.log([response, response.req, response.req.socket].map((object) => %HasFastProperties(object)).join());
`;

it("keeps the layout of requests and responses through collections between the first ones", () => {
  const flags = ["--allow-natives-syntax", "--expose-gc", "--input-type=module"];
  expect(execFileSync(process.execPath, [...flags, "-e", PROGRAM], { encoding: "utf8" })).toBe("true,true,true\n");
});
