/** Finds whether the password that a past read of a static role has returned is still valid, and which one is. */

import { valueDigest } from "@strongroom/json/digest";
import type { RowReader, SecretVersion } from "@strongroom/logical";
import { digestOf, type ExposedKind, type SecretValue, seenSince } from "../common/exposures.ts";
import { activeUser, usersOf } from "./alternate-user.ts";
import { rotatedUser, STATIC_ROLES, type StaticRoleRow, sessionsDigest, userDigest } from "./static-role-row.ts";

export const EXPOSED_PASSWORD: ExposedKind = {
  prefix: "static-creds/",
  folders: [STATIC_ROLES.folder],
  rotateFields: { end_sessions: "true" },
  current({ storage, name }) {
    const role = STATIC_ROLES.read(storage, name);
    const versions = role ? versionsOf(role).filter(({ password }) => password !== "") : [];
    if (role === undefined || versions.length === 0) return [];
    // No read returns these, so only a rotation marks them.
    const sessions = usersOf(role).map((user) => ({ key: `sessions of ${user}`, digest: sessionsDigest(user) }));
    return [...versions.map(valuesOf), sessions];
  },
  seen({ storage, name }, read) {
    const role = STATIC_ROLES.require(storage, name);
    const values = valuesOf(role);
    // The idle user keeps the password from before the last rotation, and the row does not say since when.
    const idle = values.filter(({ digest }) => digest === userDigest(rotatedUser(role)));
    const seen = versionsOf(role).flatMap((version) => seenSince(version.rotatedMs, read, valuesOf(version)));
    // An imported password is older than `rotatedMs`, which the end of a pause sets too.
    return [...seen, { values: role.imported ? values : idle, isCertain: false }];
  },
  rotatePath: (_storage, name) => `rotate-role/${name}`,
};

export function currentPassword(storage: RowReader, name: string): SecretVersion | undefined {
  const role = STATIC_ROLES.read(storage, name);
  const served = role && versionsOf(role).at(role.rotation?.isServed ? -1 : 0);
  if (served === undefined || served.password === "") return undefined;
  return { username: activeUser(served), timeMs: served.rotatedMs, digest: valueDigest(served.password) };
}

/** Returns the role, and the role as it will be if clients have got the password of its open rotation. */
function versionsOf(role: StaticRoleRow): readonly StaticRoleRow[] {
  const { rotation } = role;
  if (rotation?.servedMs === undefined) return [role];
  return [role, { ...role, password: rotation.password, rotatedMs: rotation.servedMs }];
}

function valuesOf(role: StaticRoleRow): readonly SecretValue[] {
  if (role.alternate === undefined) return [{ key: "password", digest: digestOf(role.password) }];
  return usersOf(role).map((user) => ({ key: `password of ${user}`, digest: userDigest(user) }));
}
