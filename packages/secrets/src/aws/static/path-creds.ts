/** `static-creds/:name` and `rotate-role/:name`: the access key of a static role. */
import {
  definePath,
  formatTimestamp,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type RowReader,
  refused,
} from "@strongroom/logical";
import { CLOCK_SKEW_MS, type ExposedKind, type SecretValue, seenSince } from "../../common/exposures.ts";
import { addressNameOf } from "../../common/name-field.ts";
import { pausedError } from "../../common/paused-role.ts";
import { busyError, rotateKey } from "./key-rotation.ts";
import { issuedKeys, STATIC_ROLES, type StaticRoleRow } from "./role-row.ts";

const FIELDS = { name: { type: "string", description: "The name of the static role." } } as const;

export const pathStaticCreds: PathDefinition = definePath({
  pattern: "static-creds/:name",
  task: { title: "Get a static access key", names: "static-roles" },
  rotatedAt: "rotate-role/",
  returnsSecrets: ["secret_key"],
  fields: FIELDS,
  operations: {
    read: STATIC_ROLES.readOperation("Show the current access key.", addressNameOf, (role) => {
      if (role.key === undefined)
        throw role.claim ? busyError() : refused("the role has no key yet: it gets one at its first rotation");
      const { accessKey: access_key, secretKey: secret_key } = role.key;
      return { access_key, secret_key, expiration: expirationOf(role) };
    }),
  },
  synopsis: "Shows the access key of a static role.",
  description: "expiration is the time of the next rotation. The key stays valid until the one after it.",
});

export const pathRotateRole: PathDefinition = definePath({
  pattern: "rotate-role/:name",
  effect: { class: "rotation", also: "static-roles/:name" },
  fields: FIELDS,
  operations: {
    update: {
      summary: "Create the next key now, and delete the one before the current one.",
      longestMs: OUTSIDE_LIMIT_MS,
      handler: ({ storage }, _request, fields) => {
        const name = addressNameOf(fields);
        if (STATIC_ROLES.require(storage, name).paused) throw pausedError();
        return {
          kind: "effect",
          run: (effect) => rotateKey(effect, name, ({ paused }) => !paused).then(() => ({ kind: "empty" })),
        };
      },
    },
  },
  synopsis: "Rotates the access key of a static role.",
  description: "The next period begins with this rotation. It takes two rotations to end a key.",
});

/** Finds whether the key that a past read has returned is still valid. A key's ID stands for its secret. */
export const EXPOSED_KEY: ExposedKind = {
  prefix: "static-creds/",
  folders: [STATIC_ROLES.folder],
  current: ({ storage, name }) => [keysIn(storage, name).map(secretOf)],
  seen({ storage, name }, read) {
    const { key, previous } = STATIC_ROLES.require(storage, name);
    const wasCurrent = previous !== undefined && read.timeMs - CLOCK_SKEW_MS <= (key?.issuedMs ?? Infinity);
    return [key, wasCurrent ? previous : undefined].flatMap((each) =>
      each === undefined ? [] : seenSince(each.issuedMs, read, [secretOf(each.accessKey)]),
    );
  },
  rotatePath: (_storage, name) => `rotate-role/${name}`,
};

function keysIn(storage: RowReader, name: string): readonly string[] {
  const role = STATIC_ROLES.read(storage, name);
  return role === undefined ? [] : issuedKeys(role);
}

function secretOf(accessKey: string): SecretValue {
  return { key: "secret_key", digest: accessKey };
}

function expirationOf({ paused, sinceMs, periodSeconds }: StaticRoleRow): string | null {
  return paused ? null : formatTimestamp(Math.min(sinceMs + periodSeconds * 1000, Date.UTC(9999, 11, 31)));
}
