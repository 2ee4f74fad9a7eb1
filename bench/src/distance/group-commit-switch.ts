/**
 * Turns the wait of group commit (ADR 22) on and off in running servers, which have no setting for it. Both variants
 * therefore run in the same processes, with the same leader, data and compiled code.
 */
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";

export interface GroupCounts {
  /** The times that the leader appended its waiting commands. */
  readonly groups: number;
  /** The times that it waited for more commands first. */
  readonly waited: number;
}

export class GroupCommitSwitch {
  /** Starts a server with the hook. */
  readonly launcher: string;
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
    this.launcher = join(directory, "launcher.mjs");
    const hook = new URL("./group-commit-hook.ts", import.meta.url);
    hook.searchParams.set("directory", directory);
    const command = new URL("../bin/strongroom.js", import.meta.resolve("@strongroom/cli"));
    // The command replaces its process, and the new one reads NODE_OPTIONS.
    const options = JSON.stringify(`--import=${hook.href}`);
    writeFileSync(this.launcher, `process.env.NODE_OPTIONS = ${options};\nawait import(${JSON.stringify(command)});\n`);
  }

  /** Returns the counts since the previous call. */
  async set(leaderPid: number, wait: "on" | "off"): Promise<GroupCounts> {
    const socket = connect(join(this.#directory, `${leaderPid}.socket`));
    socket.write(wait);
    return (await json(socket)) as GroupCounts;
  }
}
