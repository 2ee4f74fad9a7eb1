/** `identity/password`: a person changes the password of the login behind the request's token. */
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { AUTH_PREFIX } from "@strongroom/core/mounts";
import { type FieldSchemas, refused } from "@strongroom/logical";
import { type PasswordLogin, passwordLoginOf } from "./invitation-row.ts";
import { otherLogins, revokeOtherLogins } from "./other-logins.ts";

type Services = Pick<CoreServices, "identities" | "leases" | "mounts" | "tokens">;

const FIELDS = {
  old_password: { type: "json", secret: true, description: "The current password." },
  new_password: { type: "json", secret: true, description: "The new password, of at least 8 characters." },
  end_other_logins: {
    type: "bool",
    description: "Also revoke the leases of the user's other logins, which otherwise run out.",
    default: false,
  },
} as const satisfies FieldSchemas;

export function ownPasswordPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "password",
    effect: {
      class: "access",
      withoutObject: "no policy decides, so no gate can hold it",
      sharesRows: "an option of the user's mount and the old password decide, and no policy",
    },
    // A stored default policy has no rule for this path.
    access: "authenticated",
    follows: "token",
    fields: FIELDS,
    operations: {
      read: {
        summary: "Show the user whose password this request's token can change.",
        handler: async (context) => {
          const { name, mount } = ownUser(services, context);
          const { hashes, records } = await otherLogins(
            services,
            context.transaction,
            context,
            { name, mount },
            "live",
          );
          const at = mount.entry.path.slice(AUTH_PREFIX.length, -1);
          return { kind: "data", data: { mount: at, name, other_logins: hashes.length + records.length } };
        },
      },
      update: {
        summary: "Change one's own password.",
        prepare: async (context, fields, request) => {
          const { name, mount, hooks, storage } = ownUser(services, context);
          const { nowMs, presentMs, entropy, kdf, deadlineMs, signal } = context;
          const change = { name, oldPassword: fields.get("old_password"), newPassword: fields.get("new_password") };
          const inMount = { storage, mount: mount.info, nowMs, presentMs, entropy, kdf, deadlineMs, signal };
          return await hooks.prepareChange(inMount, request, change);
        },
        handler: (context, fields) => {
          const { name, mount, hooks, storage } = ownUser(services, context);
          const { nowMs, presentMs, entropy, prepared } = context;
          const endOtherLogins = (role: string): void =>
            services.tokens.loginEnds.end(context.transaction, mount, { role, nowMs, except: context.token });
          const inMount = { storage, mount: mount.info, nowMs, presentMs, entropy, prepared, endOtherLogins };
          const response = hooks.change(inMount, name);
          // Until the commit, the old password can still make further logins.
          if (response.kind === "empty" && fields.get("end_other_logins"))
            context.doAfterCommit((commands) => revokeOtherLogins(services, commands, context, { name, mount }));
          return response;
        },
      },
    },
    synopsis: "Change one's own password, given the old one.",
    description:
      "The token needs no rule, but a login at an auth method with the option password_change=true. " +
      "A wrong old password counts towards the lockout. A new password ends the user's other logins.",
  });
}

/** Takes the name from the entity's alias, because a token can give its children any metadata. Throws `LogicalError`. */
function ownUser(services: Services, context: SystemContext): PasswordLogin & { readonly name: string } {
  const { transaction: tx, token, identity } = context;
  const login = passwordLoginOf(services, tx, services.mounts.table(tx, "read").byUuid.get(token.loginMountUuid));
  const name = identity.entity?.aliases.find((alias) => alias.mountAccessor === login?.mount.entry.accessor)?.name;
  if (login === undefined || name === undefined || login.hooks.stateOf(login.storage, name) !== "taken")
    throw refused("this token does not come from a login with a password that the cluster stores");
  const obstacle = login.hooks.whyUnchangeable(login.mount.info);
  if (obstacle !== undefined) throw refused(obstacle);
  return { ...login, name };
}
