/** `sys/key-search`: finds the KV secrets that have a key of some name. */
import { defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { findMount } from "@strongroom/core/mounts";
import { engineContextOf } from "@strongroom/core/pipeline";
import { maySeeKeys } from "@strongroom/core/shares";
import { checkBodyPath, invalidField, type LogicalResponse } from "@strongroom/logical";
import { present, trimAround } from "@strongroom/runtime";
import { nameMatcher } from "@strongroom/runtime/typed-path";

type Services = Parameters<typeof engineContextOf>[0]["services"];

interface Question {
  readonly folder: string;
  readonly matches: (key: string) => boolean;
  readonly after: string;
  readonly limit: number;
}

interface Page {
  readonly secrets: { readonly path: string; readonly keys: readonly string[] }[];
  readonly unlisted: string[];
  unseen: number;
  next: string;
}

const TEXT_MAX = 128;
/** Bounds the time for one comparison. */
const KEY_MAX = 4096;
const LIMIT_MAX = 5000;

export function keySearchPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "key-search",
    effect: "none",
    access: "policy",
    needsNoRule: true,
    omitsAuditedData: true,
    fields: {
      folder: { type: "string", description: 'The folder with its mount, such as "secret/shop/".', default: "" },
      text: {
        type: "string",
        description: "A part of the key's name, in any case. * stands for any characters, and ? for one.",
        default: "",
      },
      after: { type: "string", description: "Continue with the `next` of the previous response.", default: "" },
      limit: {
        type: "int",
        description: `Look at no more than this many secrets and folders, at most ${LIMIT_MAX}.`,
        default: LIMIT_MAX,
      },
    },
    operations: {
      update: {
        summary: "Find the secrets of a folder and its subfolders by the name of a key.",
        // A preparation reads one state, and guards none of its rows.
        async prepare(context, fields): Promise<LogicalResponse> {
          const [folder, text, limit] = [
            trimAround(fields.get("folder"), "/"),
            fields.get("text"),
            fields.get("limit"),
          ];
          if (folder === "") throw invalidField('folder must name a KV engine, or a folder such as "secret/shop/"');
          checkBodyPath(folder);
          if (text === "" || text.length > TEXT_MAX) throw invalidField(`text must have 1 to ${TEXT_MAX} characters`);
          if (limit < 1 || limit > LIMIT_MAX) throw invalidField(`limit must be from 1 to ${LIMIT_MAX}`);
          const question = { folder: `${folder}/`, matches: nameMatcher(text), after: fields.get("after"), limit };
          return { kind: "data", data: { ...(await search(services, context, question)) } };
        },
        handler: ({ prepared }) => prepared as LogicalResponse,
      },
    },
    synopsis: "A search for the names of keys in KV secrets.",
    description:
      "It needs no rule of its own, and shows no value. It looks at the current version of each secret that the client may list, and " +
      "read at data/ or subkeys/ without an approval. `secrets` has the paths with their matching keys. `unlisted` has the folders that " +
      "the client cannot list, and `unseen` counts the secrets whose keys it may not see. The search is complete when `next` is empty.",
  });
}

/** Visits the names in the order of their paths, so that the last one is all that the next page needs. */
async function search(services: Services, context: SystemContext, question: Question): Promise<Page> {
  const { transaction: tx, nowMs, pacer } = context;
  const { folder: top, matches, after, limit } = question;
  const others = present(context.others, "a search asks the policies");
  const page: Page = { secrets: [], unlisted: [], unseen: 0, next: "" };
  const mount = findMount(services.mounts.table(tx, "read"), top);
  const hooks = mount?.backend.keyNames;
  // The answer does not tell a missing mount from a forbidden one.
  if (mount === undefined || hooks === undefined) return { ...page, unlisted: [top] };
  const [engine, root] = [engineContextOf({ services, tx, nowMs }, mount), mount.info.path];
  const acl = services.policies.aclOf(tx, context.token, "read");
  const open = async (folder: string): Promise<readonly string[]> => {
    const listed = root + hooks.listedAt + folder;
    if (others.permission(listed, "list") !== "always") {
      if (root + folder > after) page.unlisted.push(root + folder);
      return [];
    }
    const names: string[] = [];
    for (const entry of await hooks.list(engine, folder)) {
      await pacer.step();
      const path = root + folder + entry;
      const isAhead = path > after || (entry.endsWith("/") && after.startsWith(path));
      if (isAhead && others.shows(listed, entry)) names.push(folder + entry);
    }
    return names.sort().reverse();
  };
  const inspect = async (name: string): Promise<void> => {
    if (!maySeeKeys(acl, mount, name)) {
      page.unseen++;
      return;
    }
    const keys: string[] = [];
    for (const key of hooks.keysOf(engine, name)) {
      await pacer.step();
      if (matches(key.slice(0, KEY_MAX))) keys.push(key);
    }
    if (keys.length > 0) page.secrets.push({ path: root + name, keys });
  };
  const waiting = [...(await open(top.slice(root.length)))];
  let count = 0;
  for (let name = waiting.pop(); name !== undefined; name = waiting.pop()) {
    await pacer.step();
    if (name.endsWith("/")) for (const inner of await open(name)) waiting.push(inner);
    else await inspect(name);
    if (root + name > after && ++count === limit && waiting.length > 0) return { ...page, next: root + name };
  }
  return page;
}
