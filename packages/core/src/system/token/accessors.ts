/**
 * `auth/token/accessors`: the accessors of all tokens. An accessor is enough to look up and revoke its token, so this
 * needs sudo.
 */

import { ListTooLargeError } from "@strongroom/barrier";
import { listResponse } from "@strongroom/logical";
import { namespaceOf, ownerId } from "../../common/namespace.ts";
import { ACCESSOR_RANGE } from "../../token/token-keys.ts";
import type { CoreServices } from "../services.ts";
import { defineSystemPath, type SystemPath } from "../system-path.ts";

const PAGE = 512;
const MOST = 100_000;

export function tokenAccessorsPath({ tokens }: CoreServices): SystemPath {
  return defineSystemPath({
    pattern: "accessors",
    access: "sudo",
    run: "transaction",
    reply: "envelope",
    fields: {},
    operations: {
      list: {
        summary: "The accessors of all tokens.",
        handler: async (context) => {
          const { transaction, nowMs } = context;
          const accessors: string[] = [];
          const rows = transaction.iterate(ACCESSOR_RANGE);
          try {
            for (let page = await rows.next(PAGE); page.length > 0; page = await rows.next(PAGE)) {
              for (const { key, row } of page) {
                const { hash, accessor } = tokens.store.openAccessor(key, row);
                const entry = tokens.store.live(transaction, hash, "read", nowMs);
                if (entry === undefined || ownerId(entry) !== namespaceOf(transaction).id) continue;
                if (accessors.length === MOST) throw new ListTooLargeError(MOST);
                accessors.push(accessor === "" ? entry.accessor : accessor);
              }
            }
          } finally {
            await rows.close();
          }
          return listResponse(accessors.sort());
        },
      },
    },
    synopsis: "The accessors of all tokens.",
    description: "An accessor cannot be used as a token, but to look up, renew and revoke it.",
  });
}
