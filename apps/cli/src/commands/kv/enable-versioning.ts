import { trimAround } from "@strongroom/runtime";
import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { printDone } from "../../output/output.ts";

export const kvEnableVersioning: Command = defineCommand({
  usage: "[options] MOUNT",
  description: `Turns a KV mount into one with versioned secrets. This cannot be undone. Existing data becomes version 1 of each secret. From then on policies must use the paths of KV version 2, such as data/ and metadata/. Shared folders stay shared.

  strongroom kv enable-versioning team`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG },
  async run(context, { flags, format, positional }) {
    const mount = trimAround(positional[0] ?? "", "/");
    await new ServerApi(connectionFrom(context, flags)).post(`sys/mounts/${mount}/tune`, { options: { version: "2" } });
    return printDone(context, format, `Success! Tuned the secrets engine at: ${mount}/`);
  },
});
