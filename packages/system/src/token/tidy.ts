/** `auth/token/tidy`: starts a check of the tokens' indexes. */

import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { TokenTidier } from "@strongroom/core/token";

export function tokenTidyPath(): SystemPath {
  return defineSystemPath({
    pattern: "tidy",
    effect: "session",
    access: "policy",
    operations: {
      update: {
        summary: "Start a check of the tokens' indexes.",
        handler: (context) => {
          TokenTidier.ask(context.transaction);
          const begun = "The tokens are being checked in the background. The leader's log shows the result.";
          return { kind: "empty", status: 202, warnings: [begun] };
        },
      },
    },
    synopsis: "Check the tokens' indexes for references to missing tokens.",
    description:
      "Runs in the background on the leader. Normally it finds none, since tokens and indexes are written together.",
  });
}
