/** `acme/mgmt/account/keyid`: operators list, inspect and revoke accounts. */
import {
  definePath,
  formatTimestamp,
  invalidField,
  type LogicalResponse,
  listResponse,
  type PathDefinition,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { ACCOUNTS, type Account, writeAccount } from "./account-row.ts";
import { orderStatus, ordersOf } from "./order-row.ts";

export const managementPaths: readonly PathDefinition[] = [
  definePath({
    pattern: "acme/mgmt/account/keyid",
    fields: {},
    operations: {
      list: {
        summary: "List the accounts.",
        handler: async ({ storage }) => listResponse(await storage.list(ACCOUNTS.folder)),
      },
    },
    synopsis: "Lists the ACME accounts of all directories.",
    description: "The list contains the ID of each account.",
  }),
  definePath({
    pattern: "acme/mgmt/account/keyid/:keyid",
    effect: "access",
    fields: {
      keyid: { type: "string", description: "The ID of the account.", default: "" },
      status: { type: "string", description: "The new status of the account: revoked or valid." },
    },
    operations: {
      read: {
        summary: "Show the account and its recent orders.",
        handler: (context, _request, fields) => {
          const account = ACCOUNTS.read(context.storage, fields.get("keyid"));
          return account === undefined ? { kind: "not-found" } : show(context, account);
        },
      },
      update: {
        summary: "Revoke the account, or make it valid again.",
        handler: ({ storage }, _request, fields) => {
          const status = fields.get("status");
          if (status !== "valid" && status !== "revoked") throw invalidField("status must be valid or revoked");
          const account = ACCOUNTS.read(storage, fields.get("keyid"));
          if (account === undefined) return { kind: "not-found" };
          if (account.status === "deactivated") throw refused("the client has deactivated the account, which is final");
          writeAccount(storage, { ...account, status });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Manages an ACME account.",
    description: "A revoked account gets no further certificates. Those that it has stay valid.",
  }),
];

async function show({ storage, nowMs }: RequestContext, account: Account): Promise<LogicalResponse> {
  const orders = await ordersOf(storage, account.id);
  const data = {
    contacts: account.contact,
    created_time: formatTimestamp(account.createdMs),
    directory: account.directory,
    eab: account.bindingId === "" ? {} : { eab_id: account.bindingId },
    key_id: account.id,
    orders: orders.map((order) => ({
      cert_serial_number: order.certificate?.serial ?? "",
      identifiers: order.authorizations.map(({ identifier }) => identifier.value),
      order_id: order.orderId,
      status: orderStatus(order, nowMs),
    })),
    status: account.status,
  };
  return { kind: "data", data };
}
