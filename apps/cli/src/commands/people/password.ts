import { EXIT } from "../../errors.ts";
import { promptNewPassword } from "../../people/new-password.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

const PATH = "identity/password";

export const passwordChange: Command = defineApiCommand({
  description: `Changes the password with which you have logged in, which ends your other logins. It prompts for the old and the new password. From a pipe it reads them as two lines. A wrong old password counts towards the lockout.

  strongroom password change`,
  flags: {
    "end-other-logins": {
      kind: "switch",
      help: "Also revoke the leases of your other logins, and do not ask.",
    },
  },
  async run(context, { connect, flags }) {
    const { terminal } = context;
    const api = connect({ wrapTtl: undefined });
    const { json } = await api.call({ method: "GET", path: PATH });
    const count = Number(json?.data?.["other_logins"]);
    const others = count === 1 ? "1 other login" : `${count} other logins`;
    const old = await terminal.promptHidden("Old password (will be hidden): ");
    const chosen = await promptNewPassword(terminal);
    const question = `Also revoke the leases of your ${others}? [y/N] `;
    const ends =
      flags["end-other-logins"] || (count > 0 && /^y(?:es)?$/i.test((await terminal.ask?.(question))?.trim() ?? ""));
    await api.post(PATH, { old_password: old, new_password: chosen, end_other_logins: ends });
    const haveEnded = ends || (count > 0 && chosen !== old);
    terminal.out(`Success! Your password is changed.${haveEnded ? " Your other logins have ended." : ""}\n`);
    return EXIT.ok;
  },
});
