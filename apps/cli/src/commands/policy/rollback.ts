import { LocalError } from "../../errors.ts";
import { printDone, printWarnings } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { EXPIRY_FLAGS, readHistory, readVersion } from "./versions.ts";

export const policyRollback: Command = defineApiCommand({
  usage: "-version=N [options] NAME",
  description: `Writes an earlier text of a policy as its new version, also if the policy was deleted or has expired. The policy keeps its expiry and cas_required. Fails if the policy is changed at the same time. The token needs read and update on the policy.

  strongroom policy rollback -version=2 app`,
  flags: { version: { kind: "integer", help: "Version to restore." }, ...EXPIRY_FLAGS },
  async run(context, { connect, flags, format, positional }) {
    const [name = ""] = positional;
    const { version, ttl, expiration } = flags;
    if (version === undefined) throw new LocalError("No version given. Give one, such as -version=2.");
    const api = connect();
    const { history } = await readHistory(api, name);
    const { text } = await readVersion(api, name, version);
    const keepsExpiry = ttl === undefined && expiration === undefined;
    if (keepsExpiry && history.expiration !== undefined && history.expiration === history.deletion_time) {
      throw new LocalError(`The policy expired at ${history.expiration}. Give a new -ttl, or -ttl=0 for no expiry.`);
    }
    const written = await api.put(`sys/policies/acl/${name}`, {
      policy: text,
      restored_from: version,
      cas: history.deletion_time === undefined ? history.version : -1,
      cas_required: history.cas_required,
      ...(keepsExpiry ? { expiration: history.expiration } : { ttl, expiration }),
    });
    printWarnings(context, written);
    return printDone(context, format, `Success! Restored version ${version} of policy: ${name}`);
  },
});
