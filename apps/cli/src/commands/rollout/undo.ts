import { LocalError } from "../../errors.ts";
import { endpoint, kvPath } from "../../http/kv-path.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { prepareRollback } from "../kv/rollback.ts";
import { IDENTITY_FLAG, onlyGroup, resume } from "./groups.ts";

export const rolloutUndo: Command = defineApiCommand({
  usage: "[options] GROUP",
  description: `Goes back to the KV versions with which a group was last healthy, and resumes its rollout. Each secret that the rollout has changed gets the data of that version as a new version, as with "kv rollback". A secret that it has added to a folder is deleted, as with "kv delete". That also reaches the other consumers. "rollout status" lists these secrets.

Nothing is changed if one of the versions is deleted or destroyed, or has a value that an offboarded client knows and that was replaced.

  strongroom rollout undo web`,
  flags: { ...FORMAT_FLAG, ...IDENTITY_FLAG },
  async run(context, { connect, flags, format, positional: [name = ""] }) {
    const api = connect();
    const { state, changes, added, removed, identity_id: id } = await onlyGroup(api, name, flags.identity);
    const instead = `Write a good value, and then run: strongroom rollout resume ${name}`;
    if (state === "idle") throw new LocalError(`The group ${name} has no rollout that is stopped or running.`);
    if (removed.length > 0) {
      const restore = 'Restore what is missing with "strongroom kv undelete" or "kv put"';
      const next = `strongroom rollout ${changes.length + added.length > 0 ? "undo" : "resume"} ${name}`;
      throw new LocalError(
        `The group ${name} was last healthy with ${display(removed.join(", "))}. ${restore}, and then run: ${next}`,
      );
    }
    if (changes.length + added.length === 0)
      throw new LocalError(`The group ${name} has no KV version to go back to. ${instead}`);
    const rollbacks = [];
    for (const { path, healthy_version: version, obstacle } of changes.filter((each) => !added.includes(each.path))) {
      if (obstacle !== "") throw new LocalError(`Version ${version} of ${display(path)} ${obstacle}. ${instead}`);
      rollbacks.push({
        path,
        version,
        write: await prepareRollback(api, await kvPath(api, path, undefined, "versions"), version),
      });
    }
    const restored = [];
    for (const { path, version, write } of rollbacks) {
      restored.push({ path, healthy_version: version, version: Number((await write()).data?.["version"]) });
    }
    for (const path of added) {
      await api.call({ method: "DELETE", path: endpoint(await kvPath(api, path, undefined, "versions"), "data") });
    }
    const { cleared } = await resume(api, name, id);
    const lines = restored.map(
      (each) => `Wrote version ${each.healthy_version} of ${display(each.path)} again, as version ${each.version}.\n`,
    );
    lines.push(...added.map((path) => `Deleted ${display(path)}. "strongroom kv undelete" restores it.\n`));
    const text = (): string => `${lines.join("")}Success! Resumed the rollout of ${name}.\n`;
    return print(context, format, { body: { data: { restored, deleted: added, cleared } }, table: text });
  },
});
