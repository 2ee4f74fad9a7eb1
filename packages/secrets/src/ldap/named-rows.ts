/** Roles and library sets. Their names are case-insensitive and may have folders, such as `team/app`. */
import { type Fields, type LogicalStorage, listResponse, type OperationDefinition } from "@strongroom/logical";
import { decodeRow, encodeRow } from "../common/json-row.ts";
import { checkName } from "../common/name-field.ts";
import { refused } from "../common/refused.ts";
import type { Reading } from "./config-row.ts";

export const NAME_FIELD = { name: { type: "string", description: "The name of the role or set." } } as const;

/** Throws `LogicalError`. */
export function nameOf(fields: Fields<typeof NAME_FIELD>): string {
  return (fields.get("name") ?? "").split("/").map(checkName).join("/").toLowerCase();
}

export class NamedRows<T extends object> {
  readonly #folder: string;
  readonly #noun: string;

  constructor({ folder, noun }: { readonly folder: string; readonly noun: string }) {
    this.#folder = folder;
    this.#noun = noun;
  }

  /** Of both the row and its endpoint. */
  path(name: string): string {
    return `${this.#folder}/${name}`;
  }

  read(storage: Reading, name: string): T | undefined {
    return storage.decoded(this.path(name), decodeRow<T>);
  }

  /** Throws `LogicalError`. */
  require(storage: Reading, name: string): T {
    const row = this.read(storage, name);
    if (row === undefined) throw refused(`unknown ${this.#noun}: ${name}`);
    return row;
  }

  write(storage: LogicalStorage, name: string, row: T): void {
    storage.put(this.path(name), encodeRow(row));
  }

  listOperation(): OperationDefinition<typeof NAME_FIELD> {
    return {
      summary: `List the ${this.#noun}s in a folder.`,
      handler: async ({ storage }, _request, fields) =>
        listResponse(await storage.list(this.path((fields.get("name") ?? "").toLowerCase()))),
    };
  }
}
