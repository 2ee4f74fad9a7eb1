/** Requests to both versions of KV, which show what the policies admit. */
import { BOOLEANS, members, type Scene, type Step, type StepKind, someClient, someFields } from "./step.ts";

const FOLDERS = ["", "a", "a/", "a/b/", "b/", "e0/"];
const VALUES = ["a", "ab", "b", "*", "", 1, "1", true, ["a"], ["a", "b"], ["b", "a"], "a,b"];

export const KV_STEPS: readonly StepKind[] = [
  [
    "use a secret without versions",
    13,
    (scene) => {
      const { choices } = scene;
      const path = `old/${choices.pick(scene.secrets)}`;
      const body = { v: choices.pick(VALUES), ...someFields(choices, 15, { w: VALUES, V: VALUES, x: VALUES }) };
      return asClient(
        scene,
        choices.pick<Step>([
          { method: "POST", path, body, undo: [path] },
          { method: "POST", path, body, undo: [path] },
          { method: "POST", path, body, undo: [path] },
          { method: "GET", path, facts: ({ data }) => ({ value: JSON.stringify(data?.["v"]) }) },
          { method: "DELETE", path, undo: [path] },
          { method: "LIST", path: `old/${choices.pick(FOLDERS)}`, facts: ({ data }) => members(data, "keys") },
        ]),
      );
    },
  ],
  [
    "use a secret with versions",
    13,
    (scene) => {
      const { choices } = scene;
      const name = choices.pick(scene.secrets);
      const [path, metadata] = [`kv/data/${name}`, `kv/metadata/${name}`];
      const undo = [metadata];
      const body = {
        data: { v: choices.pick(VALUES) },
        ...someFields(choices, 20, { options: [{ cas: 0 }, { cas: 1 }] }),
      };
      const written: Pick<Step, "facts" | "undo"> = { facts: ({ data }) => members(data, "version"), undo };
      const settings = someFields(choices, 50, { max_versions: [0, 1, 2, "2"], cas_required: BOOLEANS });
      const versions = { versions: [choices.between(1, 2)] };
      return asClient(
        scene,
        choices.pick<Step>([
          { method: "POST", path, body, ...written },
          { method: "POST", path, body, ...written },
          { method: "PATCH", path, body, ...written },
          {
            method: "GET",
            path: path + choices.pick(["", "", "?version=1", "?version=2"]),
            facts: ({ data }) => ({ value: JSON.stringify(data?.["data"]) }),
            undo,
          },
          { method: "GET", path: `kv/subkeys/${name}`, undo },
          { method: "DELETE", path: choices.pick([path, metadata]), undo },
          {
            method: "POST",
            path: `kv/${choices.pick(["delete", "undelete", "destroy"])}/${name}`,
            body: versions,
            undo,
          },
          { method: choices.pick(["POST", "PATCH"] as const), path: metadata, body: settings, undo },
          {
            method: "GET",
            path: metadata,
            facts: ({ data }) => ({
              ...members(data, "current_version"),
              versions: Object.keys(data?.["versions"] ?? {}),
            }),
            undo,
          },
          { method: "LIST", path: `kv/metadata/${choices.pick(FOLDERS)}`, facts: ({ data }) => members(data, "keys") },
        ]),
      );
    },
  ],
  [
    "configure the versions",
    0.3,
    ({ choices }) => {
      const body = { max_versions: choices.pick([0, 1, 3]), cas_required: choices.chance(20) };
      return { method: "POST", path: "kv/config", body };
    },
  ],
];

/** A wrapped response shows only that the request was admitted. */
function asClient(scene: Scene, { facts, ...step }: Step): Step {
  const as = someClient(scene, 8);
  return scene.choices.chance(4) ? { ...step, as, wrapTtl: "1h" } : { ...step, as, ...(facts && { facts }) };
}
