/** `static-creds/:name` and `rotate-role/:name`: the password of a static role, and its rotation on request. */
import { definePath, OUTSIDE_LIMIT_MS, type PathDefinition, refused } from "@strongroom/logical";
import { PAUSED_TTL_S, pausedError } from "../common/paused-role.ts";
import { activeUser } from "./alternate-user.ts";
import { CONNECTIONS, requireAllowed } from "./connection-row.ts";
import type { Connections } from "./connections.ts";
import { shownSecret } from "./credentials.ts";
import { nameOf, ROLE_NAME } from "./fields.ts";
import { rotationEffect, shownTimes } from "./path-static-roles.ts";
import { nextRotationMs, STATIC_ROLES } from "./static-role-row.ts";
import { rotateStatic } from "./static-rotation.ts";

/** While a rotation is open, the database may already have the next password. Clients read again after this time. */
const ROTATING_TTL_S = 2;
/** The time until a client asks again while a due rotation waits for consumers. The current user outlasts it. */
const WAITING_TTL_S = 5;
const ROTATING = "the password is being rotated: read it again if the database rejects it";

export const pathStaticCreds: PathDefinition = definePath({
  pattern: "static-creds/:name",
  task: { title: "Get a static password", names: "static-roles" },
  rotatedAt: "rotate-role/",
  returnsSecrets: ["password", "rsa_private_key"],
  fields: { name: ROLE_NAME },
  operations: {
    read: {
      summary: "Read the user's current password, and the time until the next rotation.",
      handler: ({ storage, nowMs }, _request, fields) => {
        const name = nameOf(fields);
        const role = STATIC_ROLES.read(storage, name);
        if (role === undefined) throw refused(`unknown role: ${name}`);
        const connection = CONNECTIONS.read(storage, role.connection);
        if (connection !== undefined) requireAllowed(connection, name);
        const { credential, rotation, alternate } = role;
        const password = rotation?.isServed ? rotation.password : role.password;
        if (password === "") throw refused("the password of the role is not known yet: rotate it with rotate-role");
        const leftS = role.paused ? PAUSED_TTL_S : Math.floor((nextRotationMs(role, nowMs) - nowMs) / 1000);
        const ttl = rotation ? ROTATING_TTL_S : Math.max(role.waitsFor === undefined ? 0 : WAITING_TTL_S, leftS);
        const data = { username: activeUser(role), ...shownSecret(credential, password), ttl, ...shownTimes(role) };
        return { kind: "data", data, ...(rotation && !alternate && { warnings: [ROTATING] }) };
      },
    },
  },
  synopsis: "Reads passwords that are rotated.",
  description: "The password stays the same until the next rotation. There is no lease.",
});

export function pathRotateRole(connections: Connections): PathDefinition {
  return definePath({
    pattern: "rotate-role/:name",
    effect: { class: "rotation", also: "static-roles/:name" },
    fields: {
      name: ROLE_NAME,
      end_sessions: {
        type: "bool",
        description:
          "Also end the user's open sessions, and discard its second password in MySQL. Warns of what stays. By default true if an offboarded client knows the password.",
      },
    },
    operations: {
      update: {
        summary: "Rotate the user's password now.",
        longestMs: OUTSIDE_LIMIT_MS,
        handler: ({ storage }, _request, fields) => {
          const name = nameOf(fields);
          const role = STATIC_ROLES.read(storage, name);
          if (role === undefined) {
            throw refused("no static role found for role name");
          }
          if (role.paused) throw pausedError();
          const endsSessions = fields.get("end_sessions");
          return rotationEffect((effect, warn) =>
            rotateStatic(effect, role, { name, connections, warn, endsSessions }),
          );
        },
      },
    },
    synopsis: "Rotates the password of a static role.",
    description:
      "The next rotation follows a whole period later, or at the next time of the schedule. A role with two users " +
      "changes the idle one, so it takes two rotations to replace both passwords.",
  });
}
