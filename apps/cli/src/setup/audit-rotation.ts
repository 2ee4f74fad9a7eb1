/** The rule of logrotate for a node's audit files. It compresses old records, and deletes none. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { writePublicFile } from "./layout.ts";

const RULES = "/etc/logrotate.d";
/** Root runs the rule, and a join line or a backup has named the file. */
const PLAIN_PATH = /^\/[\w./@+ -]+$/;

/**
 * Adds a rule for each file that has none, so an operator's edits stay. `account` is the user and the group of the files.
 * Returns the files that it cannot name in a rule.
 */
export function addRotation(files: readonly string[], account: string, folder: string = RULES): readonly string[] {
  const own = join(folder, "strongroom");
  const entries = existsSync(folder) ? readdirSync(folder, { withFileTypes: true }) : [];
  const rules = entries
    .flatMap((entry) => (entry.isFile() ? readFileSync(join(folder, entry.name), "utf8") : []))
    .join();
  // logrotate fails for a file with two rules.
  const lacking = files.filter((file) => !rules.includes(file) && !rules.includes(`${dirname(file)}/*`));
  const added = lacking.filter((file) => PLAIN_PATH.test(file)).map((file) => ruleFor(file, account));
  if (added.length > 0)
    writePublicFile(own, [...(existsSync(own) ? [readFileSync(own, "utf8")] : []), ...added].join("\n"));
  return lacking.filter((file) => !PLAIN_PATH.test(file));
}

export function hasLogrotate(): boolean {
  return ["/usr/sbin", "/usr/bin", "/sbin"].some((folder) => existsSync(join(folder, "logrotate")));
}

function ruleFor(file: string, account: string): string {
  return `"${file}" {
  su ${account}
  daily
  # No file is deleted. To keep only 400 days, for example, write: maxage 400
  maxage 0
  rotate 36500
  dateext
  dateformat -%Y%m%d-%s
  missingok
  notifempty
  nocreate
  compress
  delaycompress
}
`;
}
