import { nodeClock } from "@strongroom/runtime/node";
import { StreamProxy } from "@strongroom/secrets/testing";
import type { Slapd } from "./slapd.ts";

/** Returns a proxy that can also lag as a replica does: it confirms a password that the directory gets only later. */
export function laggingProxy(slapd: Slapd): StreamProxy {
  const proxy = new StreamProxy(slapd);
  proxy.intercept = (data) => {
    // RFC 4511 §4.1.1, for a message below 256 bytes whose ID has one byte.
    const [id = 0, operation = 0] = data.subarray(data[1] === 0x81 ? 5 : 4);
    const answer = (code: number) => Buffer.from([0x30, 12, 2, 1, id, operation + 1, 7, 10, 1, code, 4, 0, 4, 0]);
    // A new user of the role `tried` is stored at once, and its binds are refused for a while.
    if (data.includes("_tried_") && data.includes("userPassword")) proxy.postpones("late credential", () => undefined);
    if (operation === 0x60 && data.includes("_tried_")) {
      return nodeClock.monotonicMs() < proxy.lateUntilMs ? answer(49) : undefined;
    }
    if (operation === 0x60) return proxy.postpones("unknown credential", () => undefined) ? answer(49) : undefined;
    const [, dn, password] = /((?:uid|cn)=[\w,=]+)\x82@(\w{64})$/.exec(data.toString("latin1")) ?? [];
    const change = () => slapd.apply(`dn: ${dn}\nchangetype: modify\nreplace: userPassword\nuserPassword: ${password}`);
    return operation === 0x77 && proxy.postpones("late credential", change) ? answer(0) : undefined;
  };
  return proxy;
}
