import { FORMAT_FLAG } from "../../../output/format.ts";
import { print, printDone } from "../../../output/output.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";

const PATH = "sys/storage/raft/read-leases";

export const operatorRaftReadLeasesEnable: Command = setter(
  true,
  `Lets voters answer reads without asking other nodes. Writes then wait for every voter that has had reads lately, and pause for about a second when one of them fails.

Reads stay linearizable while the rates of the nodes' clocks differ by at most 10 %. A virtual machine that is paused with its clocks can return old data for 600 ms after it resumes.

  strongroom operator raft read-leases enable`,
);

export const operatorRaftReadLeasesDisable: Command = setter(
  false,
  `Makes every read ask a majority of the voters, which is the default.

  strongroom operator raft read-leases disable`,
);

export const operatorRaftReadLeasesStatus: Command = defineApiCommand({
  description: `Shows whether read leases are on, and which nodes hold one. A voter holds a lease only while it has reads.

  strongroom operator raft read-leases status`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format }) {
    const data = (await connect().get(PATH)).data ?? {};
    return print(context, format, { body: data, fields: data });
  },
});

function setter(enabled: boolean, description: string): Command {
  return defineApiCommand({
    description,
    flags: FORMAT_FLAG,
    async run(context, { connect, format }) {
      await connect().post(PATH, { enabled });
      return printDone(context, format, `Success! Read leases are ${enabled ? "on" : "off"}.`);
    },
  });
}
