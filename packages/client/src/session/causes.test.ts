import { expect, it } from "vitest";
import { UnavailableError } from "../errors.ts";
import { Causes } from "./causes.ts";

const down = (address: string, subcode?: string) =>
  new UnavailableError(`${address} cannot be reached`, { code: "unavailable", subcode, address, grpcStatus: 14 });

it("takes a cause for new once, until all tasks that have met it have recovered", () => {
  const [causes, watch, renewal] = [new Causes(), {}, {}];
  expect([causes.isNew(down("a"), watch), causes.isNew(down("b"), renewal)]).toEqual([true, false]);
  expect([causes.isNew(down("a", "untrusted"), watch), causes.isNew(down("a"), watch)]).toEqual([true, false]);
  causes.forget(watch);
  expect(causes.isNew(down("a"))).toBe(false);
  causes.forget(renewal);
  expect(causes.isNew(down("a"))).toBe(true);
});
