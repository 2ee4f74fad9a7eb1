/** `sys/config/auditing/request-headers`: the request headers that are audited. */

import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { invalid, refused } from "@strongroom/logical";
import { canonicalHeaderName } from "../common/header-name.ts";
import { namedTrash } from "../common/named-trash.ts";

const MAX_HEADERS = 64;
/** Their values are credentials, which a reader of the audit log could use. */
const CREDENTIALS: ReadonlySet<string> = new Set([
  "authorization",
  "cookie",
  "proxy-authorization",
  "x-vault-token",
  "x-vault-accessor",
]);

export function auditHeadersPath({ auditTable }: Pick<CoreServices, "auditTable">): SystemPath {
  return defineSystemPath({
    pattern: "config/auditing/request-headers",
    access: "sudo",
    reply: "top-level",
    operations: {
      read: {
        summary: "Show all audited headers.",
        handler: (context) => {
          const { headers } = auditTable.settings(context.transaction);
          return {
            kind: "data",
            data: { headers: Object.fromEntries(headers.map(({ name, hmac }) => [name, { hmac }])) },
          };
        },
      },
    },
    synopsis: "List the request headers that are audited.",
    description: "No header is audited by default.",
  });
}

export function auditHeaderPath({ auditTable }: Pick<CoreServices, "auditTable">): SystemPath {
  const put = (context: SystemContext, name: string, { hmac }: { readonly hmac: boolean }): void => {
    auditTable.change(context.transaction, (state) => {
      const others = state.headers.filter((header) => header.name !== name);
      if (others.length >= MAX_HEADERS) {
        throw refused(`${MAX_HEADERS} headers are recorded already`);
      }
      return { ...state, headers: [...others, { name, hmac }] };
    });
  };
  const trash = namedTrash({
    noun: "audited header",
    path: (name) => `config/auditing/request-headers/${name}`,
    find: (tx, name) => auditTable.settings(tx).headers.find((header) => header.name === name),
    put,
  });
  return defineSystemPath({
    pattern: "config/auditing/request-headers/:header",
    effect: { sharesRows: "one row has all settings of the audit trail" },
    object: { noun: "audited header", list: "config/auditing/request-headers" },
    trash,
    caseless: true,
    keepsSpelling: true,
    access: "sudo",
    reply: "top-level",
    fields: {
      header: { type: "string", description: "The header; case-insensitive." },
      hmac: { type: "bool", description: "Record its values as HMACs.", default: false },
    },
    operations: {
      read: {
        summary: "Show the setting of one header, spelled as in the request.",
        handler: (context, fields) => {
          const name = nameOf(fields.get("header"));
          const { headers } = auditTable.settings(context.transaction);
          const found = headers.find((header) => header.name === name);
          if (found === undefined) {
            throw refused("Could not find header in config");
          }
          return { kind: "data", data: { [fields.get("header") ?? name]: { hmac: found.hmac } } };
        },
      },
      update: {
        summary: "Audit the header.",
        handler: (context, fields) => {
          const name = nameOf(fields.get("header"));
          const hmac = fields.get("hmac");
          if (!hmac && CREDENTIALS.has(name)) {
            throw invalid(`${name} carries a credential: it is recorded with hmac=true only`);
          }
          put(context, name, { hmac });
          return { kind: "empty" };
        },
      },
      delete: {
        summary: "Stop auditing the header.",
        handler: (context, fields) => {
          const name = nameOf(fields.get("header"));
          const { transaction } = context;
          if (auditTable.settings(transaction).headers.every((header) => header.name !== name))
            return { kind: "empty" };
          trash.keep(context, name);
          auditTable.change(transaction, (state) => ({
            ...state,
            headers: state.headers.filter((header) => header.name !== name),
          }));
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Configure the request headers that are audited.",
    description: "Headers with credentials can only be recorded as HMACs.",
  });
}

function nameOf(text: string | undefined): string {
  return canonicalHeaderName(text).toLowerCase();
}
