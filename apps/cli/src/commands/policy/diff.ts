import type { ChangedHolder } from "@strongroom/workflows/responses";
import { LocalError } from "../../errors.ts";
import { readInputText, readText } from "../../input/text-input.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { CLIENT_FLAG, changesText } from "./holders.ts";

export const policyDiff: Command = defineApiCommand({
  usage: "[options] NAME [FILE | -]",
  description: `Shows which entities, groups, tokens, login roles, links and webhooks would gain and lose access if FILE became the policy NAME. Their other policies are taken into account. Nothing is written. The token needs update and sudo on sys/policies/diff.

With -from in place of FILE, it shows the lines that differ between two versions. That needs only read on the policy.

  strongroom policy diff app app.hcl
  strongroom policy diff -from=2 -to=3 app
  strongroom policy read -version=2 app | strongroom policy diff app -`,
  flags: {
    ...FORMAT_FLAG,
    ...CLIENT_FLAG,
    from: { kind: "integer", help: "Earlier version to compare." },
    to: { kind: "integer", help: "Later version to compare (default: the last one)." },
  },
  async run(context, { connect, flags, format, positional }) {
    const [name = "", file] = positional;
    const { from, to } = flags;
    if (file === undefined && from !== undefined) {
      const { versionDiff } = await import("./version-diff.ts");
      return print(context, format, await versionDiff(connect(), name, { from, to }));
    }
    if (file === undefined || (from ?? to) !== undefined)
      throw new LocalError("Give either a FILE, or a version with -from.");
    const policy = file === "-" ? await readInputText(context, "the policy") : readText(file, "the policy");
    const api = connect({ wrapTtl: undefined });
    const body = await api.post("sys/policies/diff", { name, policy, client: flags.client });
    const holders = (body.data?.["holders"] ?? []) as readonly ChangedHolder[];
    return print(context, format, { body, table: () => changesText(holders) });
  },
});
