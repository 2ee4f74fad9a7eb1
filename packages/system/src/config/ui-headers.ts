/** `sys/config/ui/headers`: response headers that the server adds to its web pages. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { changeBrowserSettings, readBrowserSettings } from "@strongroom/core/node";
import { invalid, invalidField, refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { canonicalHeaderName } from "../common/header-name.ts";
import { nameListPath } from "../common/name-list.ts";
import { namedTrash } from "../common/named-trash.ts";

const MAX_HEADERS = 32;
const VALUE = /^[\x20-\x7e]{1,4096}$/;
/** The listener sets these. A second value would break the framing of the response. */
const RESERVED =
  /^(?:X-Vault-.*|Content-(?:Length|Type|Encoding)|Transfer-Encoding|Connection|Keep-Alive|Trailer|Upgrade)$/;

export function uiHeadersPath({ dependencies: { barrier } }: Pick<CoreServices, "dependencies">): SystemPath {
  return nameListPath({
    pattern: "config/ui/headers",
    access: "sudo",
    names: (tx) => {
      const { pageHeaders } = readBrowserSettings(tx, barrier);
      return pageHeaders.map(({ name }) => name).sort();
    },
    summary: "List the names of the added headers.",
    synopsis: "List the headers that are added to web pages.",
    description: "No headers are added by default.",
  });
}

export function uiHeaderPath({ dependencies: { barrier } }: Pick<CoreServices, "dependencies">): SystemPath {
  const put = (transaction: Transaction, name: string, values: readonly string[]): void => {
    const others = readBrowserSettings(transaction, barrier).pageHeaders.filter((header) => header.name !== name);
    if (others.length >= MAX_HEADERS) {
      throw refused(`at most ${MAX_HEADERS} headers can be added`);
    }
    changeBrowserSettings(transaction, barrier, { pageHeaders: [...others, { name, values }] });
  };
  const trash = namedTrash({
    noun: "console header",
    path: (name) => `config/ui/headers/${name.toLowerCase()}`,
    find: (tx, name) => readBrowserSettings(tx, barrier).pageHeaders.find((header) => header.name === name),
    put: ({ transaction }, name, { values }) => put(transaction, name, values),
  });
  return defineSystemPath({
    pattern: "config/ui/headers/:header",
    object: { noun: "console header", list: "config/ui/headers" },
    trash,
    caseless: true,
    keepsSpelling: true,
    access: "sudo",
    fields: {
      header: { type: "string", description: "The header; case-insensitive." },
      values: { type: "string-slice", size: "medium", description: "The values of the header." },
      multivalue: { type: "bool", description: "Return all values instead of the first.", default: false },
    },
    operations: {
      read: {
        summary: "Show the value of a header.",
        handler: ({ transaction }, fields) => {
          const name = canonicalHeaderName(fields.get("header"));
          const found = readBrowserSettings(transaction, barrier).pageHeaders.find((header) => header.name === name);
          if (found === undefined) return { kind: "not-found" };
          const { values } = found;
          return { kind: "data", data: fields.get("multivalue") ? { values } : { value: values[0] ?? "" } };
        },
      },
      update: {
        summary: "Add a header, or replace its values.",
        handler: ({ transaction }, fields) => {
          const name = canonicalHeaderName(fields.get("header"));
          const values = fields.get("values") ?? [];
          if (RESERVED.test(name)) throw invalid(`the header ${name} cannot be set`);
          if (!VALUE.test(values.join(", "))) {
            throw invalidField("values must have 1 to 4096 printable ASCII characters together");
          }
          put(transaction, name, values);
          return { kind: "empty" };
        },
      },
      delete: {
        summary: "Remove a header.",
        handler: (context, fields) => {
          const { transaction } = context;
          const name = canonicalHeaderName(fields.get("header"));
          trash.keep(context, name);
          const { pageHeaders } = readBrowserSettings(transaction, barrier);
          changeBrowserSettings(transaction, barrier, {
            pageHeaders: pageHeaders.filter((header) => header.name !== name),
          });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Configure a header that is added to web pages.",
    description: "It replaces a header of the page with the same name. Responses of the API do not get it.",
  });
}
