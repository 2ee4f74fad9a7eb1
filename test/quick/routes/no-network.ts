/** Keeps a test's generated names and addresses inside the process: nothing is resolved, dialled or sent. */
import { Socket as DatagramSocket } from "node:dgram";
import dns from "node:dns";
import { syncBuiltinESMExports } from "node:module";
import { Socket } from "node:net";
import { vi } from "vitest";

/** Makes every connection, datagram and DNS query of this process fail at once. Returns the function that undoes it. */
export function cutOffNetwork(): () => void {
  const refusal = (): Error => Object.assign(new Error("this test has no network"), { code: "ECONNREFUSED" });
  const reject = (): Promise<never> => Promise.reject(refusal());
  const callBack = (...given: unknown[]): void => {
    const callback = given.at(-1) as (error: Error) => void;
    queueMicrotask(() => callback(refusal()));
  };
  function failDatagram(this: DatagramSocket): void {
    queueMicrotask(() => this.emit("error", refusal()));
  }
  const queries = (owner: object): string[] =>
    Object.keys(owner).filter((name) => /^(lookup|resolve|reverse)/.test(name));
  const replace = (owner: object, names: readonly string[], fake: (...given: never[]) => unknown) =>
    names.map((name) => vi.spyOn(owner as Record<string, typeof fake>, name).mockImplementation(fake));
  const spies = [
    ...replace(Socket.prototype, ["connect"], function connect(this: Socket) {
      Object.assign(this, { connecting: true });
      setImmediate(() => this.destroy(refusal()));
      return this;
    }),
    ...replace(DatagramSocket.prototype, ["connect", "send"], failDatagram),
    ...[dns, dns.Resolver.prototype].flatMap((owner) => replace(owner, queries(owner), callBack)),
    ...[dns.promises, dns.promises.Resolver.prototype].flatMap((owner) => replace(owner, queries(owner), reject)),
  ];
  syncBuiltinESMExports();
  return () => {
    for (const spy of spies) spy.mockRestore();
    syncBuiltinESMExports();
  };
}
