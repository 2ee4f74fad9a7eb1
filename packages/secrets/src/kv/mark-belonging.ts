/** The marks of the values that a leaver knows stay with their secret. */
import { flatMapPaced, type MoveFinding } from "@strongroom/logical";
import { copyExposure, exposurePath, keepExposure, restoreExposure } from "../common/exposures.ts";
import type { Belonging } from "./belonging.ts";

export const MARK_BELONGING: Belonging = {
  rows: [exposurePath("")],
  async planMove({ context: { storage, mount }, target, names }) {
    const marked = await flatMapPaced(storage.pacer, [...names], ([name, key]) =>
      storage.get(exposurePath(name)) === undefined ? [] : [{ name, key }],
    );
    return {
      findings: marked.map(
        ({ name }): MoveFinding => ({
          kind: "mark",
          outcome: "moves",
          text: `The marks of the values of ${mount.path}${name} that a leaver knows move along.`,
        }),
      ),
      async apply() {
        for (const { name, key } of marked) {
          copyExposure({ storage, name }, target.storage, key);
          storage.delete(exposurePath(name));
          await storage.pacer.step();
        }
      },
    };
  },
  remove({ trash }, name) {
    if (trash !== undefined) keepExposure(trash, name);
  },
  planRestore:
    ({ storage }, deleted, name) =>
    () => {
      restoreExposure(storage, deleted, name);
      return [];
    },
  inTrash: { path: exposurePath, isRemoved: false },
};
