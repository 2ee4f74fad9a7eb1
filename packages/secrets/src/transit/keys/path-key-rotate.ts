/** `keys/:name/rotate`: makes the next version of a key. */
import { definePath, NEEDS_PREPARE, type PathDefinition, refused } from "@strongroom/logical";
import { MANAGED_KEY_FIELDS, NAME, nameOf } from "../fields.ts";
import { keyReply } from "./key-reply.ts";
import { requireUsable } from "./key-rows.ts";
import { mayRotate, prepareRotation, rotateKey } from "./rotation.ts";

export const pathKeyRotate: PathDefinition = definePath({
  pattern: "keys/:name/rotate",
  effect: { class: "key", also: "keys/:name" },
  fields: { name: NAME, ...MANAGED_KEY_FIELDS },
  operations: {
    update: {
      summary: "Make a new version, which encrypts and signs from now on.",
      prepare: prepareRotation,
      preparesOnDemand: true,
      handler: (context, _request, fields) => {
        const { storage } = context;
        const name = nameOf(fields);
        const settings = requireUsable(storage, name, "key not found");
        if (settings.paused) {
          throw refused(`the key is paused: write paused=false to keys/${name}/config, or run \`strongroom cut-over\``);
        }
        if (!mayRotate(settings)) {
          throw refused(`imported key ${name} does not allow rotation: import a version instead`);
        }
        const rotated = rotateKey(context, name, settings);
        return rotated === undefined ? NEEDS_PREPARE : keyReply(storage, name, rotated);
      },
    },
  },
  synopsis: "Rotates a key.",
  description: "Older versions go on decrypting what they encrypted.",
});
