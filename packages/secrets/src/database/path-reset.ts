/** `reset/:name` and `reload/:plugin_name`: close the connections to databases on every node. The next request opens new ones. */
import { definePath, flatMapPaced, NEEDS_PREPARE, type PathDefinition } from "@strongroom/logical";
import { CONNECTIONS, requireConnection, writeConnection } from "./connection-row.ts";
import { CONNECTION_NAME, nameOf } from "./fields.ts";

export const pathReset: PathDefinition = definePath({
  pattern: "reset/:name",
  effect: { class: "session", also: "config/:name" },
  fields: { name: CONNECTION_NAME },
  operations: {
    update: {
      summary: "Close and reopen the connection.",
      handler: (context, _request, fields) => {
        const name = nameOf(fields);
        writeConnection(context, name, requireConnection(context.storage, name));
        return { kind: "empty" };
      },
    },
  },
  synopsis: "Resets a connection.",
  description: "Requests that use it are completed first.",
});

export const pathReload: PathDefinition = definePath({
  pattern: "reload/:plugin_name",
  effect: { class: "session", also: "config/:name" },
  fields: { plugin_name: { type: "string", description: "The kind of database, such as postgresql-database-plugin." } },
  operations: {
    update: {
      summary: "Close and reopen all connections to databases of one kind.",
      // A transaction that lists names cannot write.
      prepare: ({ storage }) => storage.list(CONNECTIONS.folder),
      handler: async (context, _request, fields) => {
        if (context.prepared === undefined) return NEEDS_PREPARE;
        const reset = await flatMapPaced(context.storage.pacer, context.prepared as readonly string[], (name) => {
          const row = CONNECTIONS.read(context.storage, name);
          if (row === undefined || row.plugin !== fields.get("plugin_name")) return [];
          writeConnection(context, name, row);
          return name;
        });
        return { kind: "data", data: { connections: reset, count: reset.length } };
      },
    },
  },
  synopsis: "Resets connections by the kind of their database.",
  description: "Requests that use them are completed first.",
});
