import { trimAround } from "@strongroom/runtime";
import { FORMAT_FLAG } from "../../output/format.ts";
import { printDone } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const kvEnableVersioning: Command = defineApiCommand({
  usage: "[options] MOUNT",
  description: `Turns a KV mount into one with versioned secrets. This cannot be undone. Existing data becomes version 1 of each secret. From then on policies must use the paths of KV version 2, such as data/ and metadata/. Shared folders stay shared.

  strongroom kv enable-versioning team`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format, positional }) {
    const mount = trimAround(positional[0] ?? "", "/");
    await connect().post(`sys/mounts/${mount}/tune`, { options: { version: "2" } });
    return printDone(context, format, `Success! Tuned the secrets engine at: ${mount}/`);
  },
});
