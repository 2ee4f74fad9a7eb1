/** The `sys/move/` endpoints that take another server's tokens, secret IDs and leases, and keep their ledger (ADR 84). */
import { importHere } from "@strongroom/core/common";
import { defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import {
  type Brought,
  type ImportServices,
  type ItemOf,
  KIND_NAMES,
  type KindName,
  Ledger,
} from "@strongroom/core/import";
import {
  type FieldSchemas,
  invalid,
  type JsonNode,
  LogicalError,
  type LogicalResponse,
  objectFields,
  refused,
} from "@strongroom/logical";
import { ROOT_POLICY } from "@strongroom/policy";
import { fromHex, present, toHex } from "@strongroom/runtime";
import {
  ALIASES_FORM,
  CUBBYHOLE_FORM,
  type ItemForm,
  LEASE_FORM,
  PLUGIN_ROW_FORM,
  SECRET_ID_FORM,
  TOKEN_FORM,
} from "./imported-fields.ts";

/** All rows of a request are one command. */
const ITEMS_MAX = 250;
const ENTRIES_PER_PAGE = 2000;
const ENDPOINT = { access: "sudo", move: "open", idempotent: true } as const;

const NAMING = {
  name: { type: "string", size: "medium", description: "Names it in the ledger, in all imports.", default: "" },
  digest: { type: "string", description: "A text that changes with the item.", default: "" },
} as const satisfies FieldSchemas;

const KIND = { type: "string", choices: KIND_NAMES, description: "The kind of item.", default: "" } as const;
const SNAPSHOT_INDEX = {
  type: "int",
  description: "The Raft index of the snapshot. One below that of an earlier request is refused.",
  default: 0,
} as const;

const FORMS: { readonly [K in KindName]: ItemForm<K> } = {
  aliases: ALIASES_FORM,
  tokens: TOKEN_FORM,
  cubbyholes: CUBBYHOLE_FORM,
  leases: LEASE_FORM,
  "secret-ids": SECRET_ID_FORM,
  "plugin-rows": PLUGIN_ROW_FORM,
};

export function importedItemPaths(services: ImportServices): readonly SystemPath[] {
  return [
    itemsPath(services, "aliases"),
    itemsPath(services, "tokens", mayBring),
    itemsPath(services, "cubbyholes"),
    itemsPath(services, "leases"),
    itemsPath(services, "secret-ids"),
    itemsPath(services, "plugin-rows"),
    ledgerPath(services),
    endPath(services),
  ];
}

function itemsPath<K extends KindName>(
  services: ImportServices,
  kind: K,
  check?: (context: SystemContext, item: ItemOf<K>) => void,
): SystemPath {
  const form: ItemForm<K> = FORMS[kind];
  const parse = (context: SystemContext, node: JsonNode): Brought<ItemOf<K>> => {
    const item = form.convert(objectFields(form.members, node).fields);
    check?.(context, item);
    const { fields } = objectFields(NAMING, node);
    return { name: fields.get("name"), digest: fields.get("digest"), item };
  };
  return defineSystemPath({
    ...ENDPOINT,
    pattern: `move/${kind}`,
    effect: {
      class: "credential",
      withoutOrigin: "the old server has issued it, and it must outlast the operator who moves it",
      sharesRows: "all kinds advance the snapshot index of the move",
      touches(context, fields) {
        const paths = namedItems(fields.get("items")).flatMap(([, node]) => {
          const twins = unlessInvalid(() => form.twins(form.convert(objectFields(form.members, node).fields), context));
          return "refusal" in twins ? [] : twins.filter((path) => path !== "");
        });
        // Most engines issue a lease on a read.
        const operations = kind === "leases" ? (["read", "update"] as const) : (["update"] as const);
        return [...new Set(paths)].flatMap((path) => operations.map((operation) => ({ operation, path })));
      },
    },
    fields: {
      snapshot_index: SNAPSHOT_INDEX,
      items: {
        type: "json",
        size: "body",
        members: { ...NAMING, ...form.members },
        description: `A list of at most ${ITEMS_MAX} objects.`,
      },
    },
    operations: {
      update: {
        summary: `Bring or update ${form.what}.`,
        async handler(context, fields) {
          const nodes = namedItems(fields.get("items"));
          const ledger = ledgerOf(services, context);
          ledger.advanceTo(fields.get("snapshot_index"));
          const [ended, refusals] = [[] as string[], new Map<string, string>()];
          for (const [name, node] of nodes) {
            const brought = unlessInvalid(() => parse(context, node));
            const outcome = "refusal" in brought ? brought : ledger.put(kind, brought);
            if (outcome === "ended") ended.push(name);
            else if (outcome !== "here") refusals.set(name, outcome.refusal);
            await context.pacer.step();
          }
          return { kind: "data", data: { ended, refused: Object.fromEntries(refusals) } };
        },
      },
    },
    synopsis: `Take the ${form.what} of another server.`,
    description: `${form.description} The response names the items that have \`ended\` here and stay so, and gives the reasons for those that are \`refused\`.`,
  });
}

function ledgerPath(services: ImportServices): SystemPath {
  return defineSystemPath({
    ...ENDPOINT,
    pattern: "move/ledger",
    effect: "none",
    omitsAuditedData: true,
    fields: { kind: KIND, after: { type: "string", description: "The `next` of the last response.", default: "" } },
    operations: {
      update: {
        summary: "List what the move has brought.",
        async handler(context, fields): Promise<LogicalResponse> {
          const [kind, after] = [kindOf(fields.get("kind")), fields.get("after")];
          if (!/^(?:[0-9a-f]{2})*$/.test(after)) throw invalid("after must be the next of a response");
          const ledger = ledgerOf(services, context, { isWhole: true });
          const rows = await ledger.page(kind, { after: after ? fromHex(after) : undefined, limit: ENTRIES_PER_PAGE });
          const entries = [];
          for (const row of rows) {
            entries.push(ledger.describe(kind, row));
            await context.pacer.step();
          }
          const last = rows[ENTRIES_PER_PAGE - 1];
          return { kind: "data", data: { entries, next: last === undefined ? "" : toHex(last.storageKey) } };
        },
      },
    },
    synopsis: "The ledger of a complete move.",
    description:
      "Each entry is a name and a digest. The digest is null if the item stays ended here, as in a merge, and empty if it must be sent again.",
  });
}

function endPath(services: ImportServices): SystemPath {
  return defineSystemPath({
    ...ENDPOINT,
    pattern: "move/end",
    effect: {
      class: "revocation",
      touches: (_context, fields) => [{ operation: "update", path: FORMS[kindOf(fields.get("kind"))].endedAt }],
    },
    fields: {
      snapshot_index: SNAPSHOT_INDEX,
      kind: KIND,
      names: { type: "string-slice", size: "medium", description: `The names of at most ${ITEMS_MAX} items.` },
    },
    operations: {
      update: {
        summary: "Take away what has ended at the old server, or is withheld.",
        async handler(context, fields) {
          const [kind, names] = [kindOf(fields.get("kind")), fields.get("names") ?? []];
          if (names.length > ITEMS_MAX) throw invalid(`names has more than ${ITEMS_MAX} items`);
          const ledger = ledgerOf(services, context, { isWhole: true });
          ledger.advanceTo(fields.get("snapshot_index"));
          const refusals = new Map<string, string>();
          for (const name of names) {
            if (!ledger.end(kind, name)) refusals.set(name, "its namespace is sealed here");
            await context.pacer.step();
          }
          return { kind: "data", data: { refused: Object.fromEntries(refusals) } };
        },
      },
    },
    synopsis: "End items of a complete move.",
    description: "A token is revoked with its children. A lease is forgotten, since the old server revokes it.",
  });
}

/** `isWhole`: the request reaches the items of all namespaces, so it must be made in the outermost one. */
function ledgerOf(services: ImportServices, context: SystemContext, { isWhole = false } = {}): Ledger {
  const { transaction: tx, namespace, nowMs } = context;
  const move = present(importHere(services.namespaceKeys, tx), "the route needs an open move");
  if (isWhole && namespace.path !== move.namespace) throw refused("send this to the namespace that is imported into");
  return new Ledger(services, tx, { move: move.id, nowMs });
}

function mayBring({ token }: SystemContext, { policies }: ItemOf<"tokens">): void {
  if (policies.includes(ROOT_POLICY) && !token.policies.includes(ROOT_POLICY)) {
    throw refused("only a root token can bring a root token");
  }
}

function namedItems(items: JsonNode | undefined): readonly (readonly [name: string, item: JsonNode])[] {
  const nodes = items?.kind === "array" ? items.elements() : undefined;
  if (nodes === undefined || nodes.length > ITEMS_MAX)
    throw invalid(`items must be a list of at most ${ITEMS_MAX} objects`);
  return nodes.map((node) => {
    const name = node.at("name")?.asString();
    if (!name) throw invalid("each item must be an object with a name");
    return [name, node];
  });
}

function unlessInvalid<T>(parse: () => T): T | { readonly refusal: string } {
  try {
    return parse();
  } catch (error) {
    if (error instanceof LogicalError) return { refusal: error.message };
    throw error;
  }
}

function kindOf(name: string): KindName {
  const kind = KIND_NAMES.find((each) => each === name);
  if (kind === undefined) throw invalid(`kind must be one of ${KIND_NAMES.join(", ")}`);
  return kind;
}
