/** `tidy/dynamic-keys`: in Vault, removes the host keys that its former dynamic roles have left. */
import { definePath, type PathDefinition } from "@strongroom/logical";

export const pathTidy: PathDefinition = definePath({
  pattern: "tidy/dynamic-keys",
  effect: "none",
  withoutTrash: "It deletes nothing.",
  fields: {},
  operations: {
    delete: {
      summary: "Report that there are no host keys to remove.",
      handler: () => ({ kind: "data", data: { message: "Removed 0 of 0 host keys." } }),
    },
  },
  synopsis: "Has no effect.",
  description:
    "This path exists for scripts that were written for Vault. This engine has no dynamic roles, so it stores no host keys.",
});
