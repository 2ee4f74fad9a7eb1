/** `sys/policies/who-can`: lists everything that has an operation on a path, or on any path of a pattern. */

import { inNamespace, isBehindSeal } from "@strongroom/core/common";
import {
  defineSystemPath,
  type SystemBackend,
  type SystemContext,
  type SystemPath,
  type Target,
  takesPolicy,
} from "@strongroom/core/endpoint";
import type { Standing } from "@strongroom/core/standing";
import type { LogicalResponse } from "@strongroom/logical";
import { commonPath, parsePattern } from "@strongroom/policy";
import {
  type Asked,
  askedOf,
  FURTHER_QUESTIONS_MAX,
  furtherQuestions,
  type Home,
  homesOf,
} from "../access/asked-path.ts";
import { Candidates } from "../access/candidates.ts";
import { addFollowerReaders, followerPaths } from "../access/follower-readers.ts";
import { HolderAccess, sourceOf } from "../access/holder-access.ts";
import { CLIENT_FIELD, HolderList } from "../access/holder-list.ts";
import { PathQuestion } from "../access/path-question.ts";
import { PatternQuestion } from "../access/pattern-question.ts";
import { ASKED_OPERATIONS, locatePath, sentAs } from "../access/policy-body.ts";
import { queuedReview, type ReviewServices } from "../access/review.ts";
import { namedSecret } from "../access/secret-names.ts";
import { hasWildcards, reachedParts } from "../access/standing-holders.ts";
import { type ReviewParts, TwinGates } from "../access/twin-gates.ts";

export function policiesWhoCanPath(services: ReviewServices, systems: () => readonly SystemBackend[]): SystemPath {
  return defineSystemPath({
    pattern: "policies/who-can",
    effect: "none",
    access: "sudo",
    omitsAuditedData: true,
    fields: {
      path: {
        type: "string",
        description: "The name of a secret, a path of the API, a folder that ends in /, or a pattern with + and *.",
        default: "",
      },
      operation: { type: "string", description: `One of ${ASKED_OPERATIONS.join(", ")}.`, default: "read" },
      further: {
        type: "string-slice",
        description: `At most ${FURTHER_QUESTIONS_MAX} more questions, each an operation, a space and a path. Their holders have the number of their question, from 1 on.`,
      },
      client: CLIENT_FIELD,
      with_disabled: { type: "bool", description: "Judge disabled entities as if they were enabled.", default: false },
    },
    operations: {
      update: {
        summary: "List the holders of an operation on a path.",
        // A preparation reads one state, and guards none of its rows.
        prepare: async (context, fields) => {
          const first = askedOf(fields.get("path"), fields.get("operation"));
          const further = furtherQuestions(fields.get("further") ?? []);
          return await queuedReview(services, context, async (review) => {
            const even = fields.get("with_disabled") ? "disabled" : undefined;
            const list = await HolderList.open(review, context, fields.get("client"), even);
            const parts = { review, systems: systems(), list };
            const asked = asPathOfApi(parts, context, first);
            await whoCan(parts, context, asked);
            for (const [index, each] of further.entries()) {
              list.question = index + 1;
              await whoCan(parts, context, asPathOfApi(parts, context, each));
            }
            const count = further.length > 0 && { questions: 1 + further.length };
            return list.response({ path: asked.path, operation: asked.operation, ...count, verdict: list.verdict() });
          });
        },
        handler: ({ prepared }) => prepared as LogicalResponse,
      },
    },
    synopsis:
      "The entities, groups, tokens, login roles, links, webhooks and references that have an operation on a path.",
    description:
      "Each comes with the rules that grant the operation, and for a pattern with the parts that it reaches. The warnings " +
      'name what is not listed. "verdict" answers whether the list has all holders of this namespace and those below it.',
  });
}

/** Turns the name of a secret into the path that serves the operation. */
function asPathOfApi({ review, list }: ReviewParts, { namespace }: SystemContext, asked: Asked): Asked {
  const secret = namedSecret(review, namespace, asked.path, asked.operation);
  if (secret?.isEndpoint)
    list.warn(`this is an endpoint of the engine: for a secret of this name, ask about ${secret.path}`);
  return secret?.isEndpoint === false ? { ...asked, path: secret.path } : asked;
}

async function whoCan(parts: ReviewParts, context: SystemContext, asked: Asked): Promise<void> {
  const { review, systems, list } = parts;
  const { services, tx } = review;
  const { target } = locatePath(services, systems, tx, asked.path);
  if (target !== undefined || !asked.isPattern) warnAbout(list, target, asked);
  for (const home of homesOf(services.namespaces.tree(tx, "read"), context.namespace, asked)) {
    if (isBehindSeal(home.namespace))
      list.warn(`the namespace ${list.placeOf(home.namespace)} is sealed, so its holders are not listed`, "doubts");
    else {
      const followers = await followerPaths(review, home, asked);
      await addHome(parts, home, asked, followers);
      await addFollowerReaders({ review, list, within: context.namespace, asked }, home.namespace, followers);
    }
  }
  if (context.namespace.parent !== undefined)
    list.warn("tokens of the enclosing namespaces may have this access too, and are not listed");
}

async function addHome(
  { review, systems, list }: ReviewParts,
  { namespace, path }: Home,
  asked: Asked,
  followers: readonly string[],
): Promise<void> {
  const { services, tx } = review;
  const { operation } = asked;
  const resolve = (below: string) =>
    inNamespace(tx, namespace, () => {
      const { askedFrom, effectFrom } = locatePath(services, systems, tx, below);
      return { ...askedFrom(namespace), effect: effectFrom(namespace)(operation) };
    });
  const question = asked.isPattern
    ? new PatternQuestion(review, { pattern: path, operation }, resolve)
    : new PathQuestion({ ...resolve(path), operation });
  const access = new HolderAccess(review, namespace, question);
  const place = list.placeOf(namespace);
  const twins = question instanceof PatternQuestion && new TwinGates({ review, systems, list }, namespace, question);
  await list.addHolders(namespace, await Candidates.reaching(review, namespace, question.scopes), async (holder) => {
    const plain = await access.of(holder);
    if (plain === undefined) return undefined;
    const found = twins ? await twins.added(holder, plain) : plain;
    const rules = found.rules.map((rule) => ({
      ...rule,
      from: sourceOf(holder, rule),
      expiration: access.expirationOf(rule.policy),
    }));
    const { conditions, parts: { reaches, except } = { reaches: [path], except: [] } } = found;
    if (!asked.isPattern) return { rules, conditions };
    return {
      rules,
      conditions,
      ...(found.isPartlyGated && { partly_gated: true }),
      reaches: reaches.map((each) => place + each),
      except: except.map((each) => place + each),
    };
  });
  const pattern = parsePattern(path);
  const standingAccess = (standing: Standing): object | undefined => {
    const parts = operation === "recover" ? [] : reachedParts(standing, path, sentAs(operation));
    if (parts.length === 0) return undefined;
    const access = {
      rules: [],
      conditions: standing.bounds.length > 0 && parts.some(hasWildcards) ? ["policies"] : [],
    };
    return asked.isPattern ? { ...access, reaches: parts.map((each) => place + each), except: [] } : access;
  };
  await list.addStanding(
    namespace,
    standingAccess,
    // A reference lies in the mount of its follower.
    (mount) =>
      commonPath(pattern, parsePattern(`${mount}*`)) !== undefined || followers.some((each) => each.startsWith(mount)),
  );
  if (question instanceof PathQuestion && question.hasRulesBelow && !path.endsWith("/"))
    list.warn(`some rules name paths below this one: to ask about all of them, use the folder ${asked.path}/`);
}

function warnAbout(list: HolderList, target: Target | undefined, { operation }: Asked): void {
  if (target === undefined) list.warn("no mount serves this path");
  else if (!takesPolicy(target, sentAs(operation)))
    list.warn("this path needs no policy, so clients that are not listed can use it too", "against");
}
