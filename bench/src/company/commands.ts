/** The commonest commands, each about one team. In their order they leave the company as it was, so that they can be repeated. */
import { personName, teamName } from "./teams.ts";

export type Actor = "administrator" | "member" | "lead";

export interface TimedCommand {
  readonly name: string;
  readonly actor: Actor;
  readonly args: readonly string[];
}

const TEAM = teamName(0);
const FOLDER = `secret/${TEAM}`;
const SECRET = `${FOLDER}/app-0/secret-0`;
const COLLEAGUE = personName(TEAM, 1);
const GUEST = personName(teamName(1), 0);

export const OFFBOARD_PLAN: TimedCommand = command("administrator", "offboard", "-plan", COLLEAGUE);

/** `round` keeps the folders of repeated moves apart. */
export function commandsOf(round: number): readonly TimedCommand[] {
  const moved = (count: number): string => (count === 0 ? `${FOLDER}/app-1/` : `${FOLDER}/moved-${count}/`);
  return [
    command("member", "status"),
    command("member", "token lookup"),
    command("member", "kv get", SECRET),
    command("member", "kv put", `${FOLDER}/scratch`, "key=value"),
    command("member", "kv patch", `${FOLDER}/scratch`, "other=value"),
    command("member", "kv log", `${FOLDER}/`),
    command("member", "kv revert", "-plan", `${FOLDER}/scratch@${2 * round + 2}`),
    command("member", "kv delete", `${FOLDER}/scratch`),
    command("member", "kv list", `${FOLDER}/app-0`),
    { name: "kv search -keys", actor: "member", args: ["kv", "search", "-keys", "KEY_1"] },
    command("member", "run", `${FOLDER}/app-0/`, "--", "true"),
    command("administrator", "kv get", SECRET),
    command("administrator", "kv list", "secret/"),
    { name: "kv share (list)", actor: "administrator", args: ["kv", "share", FOLDER] },
    command("administrator", "kv share", FOLDER, GUEST, "viewer"),
    command("administrator", "kv unshare", FOLDER, GUEST),
    { name: "kv share -app", actor: "lead", args: ["kv", "share", "-app=approle", FOLDER, "shop", "viewer"] },
    command("lead", "kv unshare", FOLDER, "application:shop"),
    command("administrator", "group add", TEAM, GUEST),
    command("administrator", "group list", TEAM),
    command("administrator", "group remove", TEAM, GUEST),
    command("administrator", "kv protect", FOLDER, COLLEAGUE),
    command("administrator", "kv unprotect", "-emergency=measured", FOLDER),
    command("administrator", "kv move", moved(round), moved(round + 1)),
    command("administrator", "policy read", TEAM),
    command("administrator", "policy who-can", "read", SECRET),
    OFFBOARD_PLAN,
    command("administrator", "audit search", `-path=${SECRET}`, "-since=24h"),
  ];
}

function command(actor: Actor, name: string, ...args: string[]): TimedCommand {
  return { name, actor, args: [...name.split(" "), ...args] };
}
