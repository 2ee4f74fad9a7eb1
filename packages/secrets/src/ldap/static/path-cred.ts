/** `static-cred/NAME` and `rotate-role/NAME`: the password of a static role. */
import { definePath, noEffect, OUTSIDE_LIMIT_MS, type PathDefinition } from "@strongroom/logical";
import { PAUSED_TTL_S, pausedError } from "../../common/paused-role.ts";
import { requireAccount } from "../account-row.ts";
import { NAME_FIELD, nameOf } from "../names.ts";
import { rotate } from "../rotation.ts";
import { roleBody, STATIC_ROLES } from "./role-row.ts";

const ROTATING = "the password is being rotated: read it again if the directory rejects it";

export const pathStaticCred: PathDefinition = definePath({
  pattern: "static-cred/*name",
  task: { title: "Get a static password", names: "static-role" },
  rotatedAt: "rotate-role/",
  returnsSecrets: ["password", "last_password"],
  caseless: true,
  fields: NAME_FIELD,
  operations: {
    read: {
      summary: "Show the current and the previous password.",
      handler: ({ storage, nowMs }, _request, fields) => {
        const account = requireAccount(storage, STATIC_ROLES.require(storage, nameOf(fields)).accountId);
        const { pending, dueMs = nowMs } = account;
        const [password, lastPassword] = pending?.isServed
          ? [pending.password, account.password]
          : [account.password, account.lastPassword];
        const leftS = account.paused ? PAUSED_TTL_S : Math.floor((dueMs - nowMs) / 1000);
        const ttl = pending === undefined ? Math.max(0, leftS) : 0;
        const data = { ...roleBody(account), last_password: lastPassword, password, ttl };
        return { kind: "data", data, ...(pending && { warnings: [ROTATING] }) };
      },
    },
  },
  synopsis: "Shows the password of a static role.",
  description: "ttl is the time until the next rotation, in seconds.",
});

export const pathRotateRole: PathDefinition = definePath({
  pattern: "rotate-role/*name",
  effect: { class: "rotation", also: "static-role/*name" },
  caseless: true,
  fields: {
    ...NAME_FIELD,
    dn: noEffect("string", "The role names the entry."),
    username: noEffect("string", "The role names the entry."),
  },
  operations: {
    update: {
      summary: "Rotate the password now.",
      longestMs: OUTSIDE_LIMIT_MS,
      handler: ({ storage }, _request, fields) => {
        const { accountId } = STATIC_ROLES.require(storage, nameOf(fields));
        if (requireAccount(storage, accountId).paused) throw pausedError();
        return {
          kind: "effect",
          run: (effect) => rotate(effect, accountId, ({ paused }) => !paused).then(() => ({ kind: "empty" })),
        };
      },
    },
  },
  synopsis: "Rotates the password of a static role.",
  description: "The next period begins with this rotation.",
});
