import { type Command, defineCommand } from "../../../command.ts";
import { EXIT } from "../../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../../http/connection.ts";
import { ServerApi } from "../../../http/server-api.ts";

export const operatorRaftHoldRelease: Command = defineCommand({
  usage: "[options]",
  description: `Releases the hold of a restored cluster. The leader at once revokes the credentials and runs the jobs that "operator raft hold status" lists. A release cannot be undone. Never release a test copy: it would act on the original's databases.

  strongroom operator raft hold release`,
  flags: { ...CONNECTION_FLAGS },
  positional: { min: 0, max: 0 },
  async run(context, { flags }) {
    await new ServerApi(connectionFrom(context, flags)).call({ method: "DELETE", path: "sys/storage/raft/hold" });
    context.terminal.out("Success! The cluster holds no work.\n");
    return EXIT.ok;
  },
});
