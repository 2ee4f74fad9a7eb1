/** The user and the host of an ssh command line. */
import { spawnSync } from "node:child_process";
import { lookup } from "node:dns/promises";
import { userInfo } from "node:os";
import { asError } from "@strongroom/runtime";
import { LocalError } from "../../errors.ts";

export interface Destination {
  readonly user: string;
  /** A name or an address. */
  readonly host: string;
}

/**
 * `args` are those of ssh, the destination first. Asks ssh itself, which knows its options and the aliases in its
 * configuration; -G prints the result without a connection.
 */
export function destinationOf(program: string, args: readonly string[]): Destination {
  const { status, stdout } = spawnSync(program, ["-G", ...args], {
    encoding: "utf8",
    stdio: ["ignore", "pipe", "ignore"],
  });
  const setting = (name: string): string | undefined =>
    stdout
      ?.split(/\r?\n/)
      .find((line) => line.startsWith(`${name} `))
      ?.slice(name.length + 1);
  const [user, host] = [setting("user"), setting("hostname")];
  if (status === 0 && user !== undefined && host !== undefined) return { user, host };
  const [, named = userInfo().username, plain = ""] = /^(?:(.*)@)?([^@]*)$/.exec(args[0] ?? "") ?? [];
  return { user: named, host: plain };
}

/** Looks up the IP address of a host. Throws `LocalError` if it has none. */
export async function addressOf(host: string): Promise<string> {
  try {
    return (await lookup(host)).address;
  } catch (cause) {
    throw new LocalError(`Cannot find the address of ${host}: ${asError(cause).message}`, { cause });
  }
}
