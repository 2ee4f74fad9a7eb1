/** An open bridge admits passwords and secret IDs that only the old server knows. The client may have set or made any of them. */
import { eachNamespace, openBridges } from "../bridge/dependence.ts";
import type { Offboarding } from "./offboarding.ts";
import { accepts, type SetUpWish, someOf } from "./set-up-access.ts";

/** Returns false if the client may get in through a bridge. */
export async function reportBridges(run: Offboarding, wish: SetUpWish): Promise<boolean> {
  const open = new Set<string>();
  await run.review(({ services, tx, nowMs }) =>
    eachNamespace(services, tx, async (prefix) => {
      for (const [path] of await openBridges(services, tx, nowMs)) {
        if (!path.startsWith("auth/")) continue;
        const name = `${prefix}${path}login`;
        if (!accepts(wish, name)) open.add(name);
        run.report.grant({ kind: "login", name, state: open.has(name) ? "stays" : "accepted", detail: "open bridge" });
      }
    }),
  );
  if (open.size === 0) return true;
  run.report.doubts.add(
    `a bridge admits the old server's credentials at ${someOf([...open])}: end the client's access there, replace those that it may know, and repeat with -accept=PATH`,
  );
  return false;
}
