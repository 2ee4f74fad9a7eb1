/**
 * `sys/storage/raft/hold/tokens` and `hashes`: find what audit records name by an HMAC. Both serve
 * `operator raft hold reconcile`, and only in a cluster that was restored.
 */
import { type Namespace, ROOT_NAMESPACE } from "@strongroom/core/common";
import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { requestCommands } from "@strongroom/core/pipeline";
import { type Closing, liveTokens } from "@strongroom/core/token";
import { invalid } from "@strongroom/logical";
import { toHex } from "@strongroom/runtime";
import { tokensNamed } from "../access/find-token.ts";
import { type Review, type ReviewServices, reviewOf } from "../access/review.ts";
import { requireLatestRestore } from "../common/restore-row.ts";

const MAX_INPUTS = 1000;
const PER_COMMAND = 128;

interface Found {
  readonly name: string;
  readonly hash: Uint8Array;
  readonly namespace: Namespace;
}

export function holdNamePaths(services: ReviewServices): readonly SystemPath[] {
  return [tokensPath(services), hashesPath(services)];
}

function tokensPath(services: ReviewServices): SystemPath {
  const { store, revoker } = services.tokens;
  return defineSystemPath({
    pattern: "storage/raft/hold/tokens",
    effect: "revocation",
    access: "sudo",
    run: "effect",
    fields: {
      names: { type: "string-slice", size: "body", description: "Accessors, or their HMACs." },
      within: { type: "string", description: "Only tokens of this namespace, and of those below it.", default: "" },
      keep_children: {
        type: "bool",
        description: "Make the children orphans, and do not revoke them.",
        default: false,
      },
      log_out: { type: "bool", description: "Log the tokens out, and keep what they have issued.", default: false },
      plan: { type: "bool", description: "Only find the tokens.", default: false },
    },
    operations: {
      update: {
        summary: "Revoke the tokens that audit records name.",
        async handler({ namespace, request, pacer, nowMs, bearer }, fields) {
          const commands = requestCommands(services.dependencies.store, namespace, { ...request, pacer });
          const closing: Closing = fields.get("keep_children") ? "orphan" : "tree";
          const logsOut = fields.get("log_out");
          const { found, own } = await commands.read(async (transaction) => {
            requireLatestRestore(services, transaction);
            const review = reviewOf(services, { transaction, nowMs });
            const all = await findTokens(review, new Set(fields.get("names")), logsOut);
            const ending =
              closing === "tree" && !logsOut ? withAncestors(review, bearer.hash) : new Set([toHex(bearer.hash)]);
            const inside = all.filter((one) => one.namespace.path.startsWith(fields.get("within")));
            const isOwn = ({ hash }: Found): boolean => ending.has(toHex(hash));
            return { found: inside.filter((one) => !isOwn(one)), own: inside.filter(isOwn) };
          });
          for (let at = 0; at < found.length && !fields.get("plan"); at += PER_COMMAND) {
            const hashes = found.slice(at, at + PER_COMMAND).map(({ hash }) => hash);
            const begun = await commands.write((tx) =>
              hashes.flatMap((hash) => {
                const entry = store.lookup(tx, hash, "write");
                if (entry === undefined) return [];
                if (!logsOut) return { hash, mode: revoker.begin(tx, hash, entry, closing, nowMs) };
                store.put(tx, hash, { ...entry, isLoggedOut: true });
                return [];
              }),
            );
            for (const { hash, mode } of begun) {
              if (mode === "orphan") await revoker.orphanChildren(commands, hash);
              else await revoker.markDescendants(commands, [hash]);
            }
          }
          return { kind: "data", data: { own: own.map(({ name }) => name), revoked: found.map(({ name }) => name) } };
        },
      },
    },
    synopsis: "Revoke the tokens that audit records name.",
    description: 'A token whose revocation would end that of this request stays valid, and is listed in "own".',
  });
}

function hashesPath(services: ReviewServices): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/hold/hashes",
    effect: "none",
    access: "sudo",
    fields: {
      inputs: { type: "string-slice", secret: true, size: "body", description: `At most ${MAX_INPUTS} values.` },
    },
    operations: {
      update: {
        summary: "Compute the HMACs of several values.",
        handler({ transaction }, fields) {
          requireLatestRestore(services, transaction);
          const inputs = fields.get("inputs") ?? [];
          if (inputs.length > MAX_INPUTS) throw invalid(`inputs has at most ${MAX_INPUTS} values`);
          return { kind: "data", data: { hashes: inputs.map((input) => services.dependencies.audit.hash(input)) } };
        },
      },
    },
    synopsis: "The HMACs of several values, as audit records have them.",
    description: "It works like sys/audit-hash, also in a cluster without an audit device.",
  });
}

/** An HMAC cannot be reversed, so this computes that of each valid token's accessor, once for all names. */
async function findTokens(review: Review, names: ReadonlySet<string>, logsOut: boolean): Promise<readonly Found[]> {
  const { services, tx, nowMs, pacer } = review;
  const found: Found[] = [];
  for await (const { accessor, entry } of liveTokens(services.tokens.store, tx, nowMs)) {
    await pacer.step();
    const name = [accessor, services.dependencies.audit.hash(accessor)].find((each) => names.has(each));
    if (name === undefined || (logsOut && entry.isLoggedOut)) continue;
    for (const { hash, namespace } of await tokensNamed(review, ROOT_NAMESPACE, accessor))
      found.push({ name, hash, namespace });
  }
  return found;
}

/** The hashes of a token and of its ancestors, in hexadecimal. */
function withAncestors({ services, tx }: Review, first: Uint8Array): ReadonlySet<string> {
  const hashes = new Set<string>();
  for (
    let hash: Uint8Array | undefined = first;
    hash !== undefined;
    hash = services.tokens.store.lookup(tx, hash, "read")?.parentHash
  ) {
    hashes.add(toHex(hash));
  }
  return hashes;
}
