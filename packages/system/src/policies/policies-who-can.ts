/** `sys/policies/who-can`: lists everything that has an operation on a path, or on any path of a pattern. */

import { inNamespace, isBehindSeal, type Namespace } from "@strongroom/core/common";
import {
  defineSystemPath,
  type SystemBackend,
  type SystemContext,
  type SystemPath,
  type Target,
  takesPolicy,
} from "@strongroom/core/endpoint";
import type { Share } from "@strongroom/core/shares";
import type { Standing } from "@strongroom/core/standing";
import { invalidField, type LogicalResponse } from "@strongroom/logical";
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
import type { Holder } from "../access/holders.ts";
import { PathQuestion } from "../access/path-question.ts";
import { PatternQuestion } from "../access/pattern-question.ts";
import { ASKED_OPERATIONS, locatePath, sentAs } from "../access/policy-body.ts";
import { ProtectedAccess } from "../access/protected-access.ts";
import { queuedReview, type Review, type ReviewServices } from "../access/review.ts";
import { namedSecret } from "../access/secret-names.ts";
import { hasWildcards, reachedParts } from "../access/standing-holders.ts";
import { type ReviewParts, TwinGates } from "../access/twin-gates.ts";
import { inEachMount, storedAt } from "../access/typed-paths.ts";

/** What one holder may do, as the response has it. */
interface Answer {
  readonly rules: readonly object[];
  readonly conditions: readonly string[];
  readonly partly_gated?: boolean;
  readonly reaches?: readonly string[];
  readonly except?: readonly string[];
}

/** One question in one namespace. */
interface Inquiry {
  readonly asked: Asked;
  readonly question: PathQuestion | PatternQuestion;
  readonly followers: readonly string[];
  readonly ofHolder: (holder: Holder) => Promise<Answer | undefined>;
  readonly ofStanding: (standing: Standing) => Answer | undefined;
  readonly reachesMount: (mount: string) => boolean;
}

const ENDED_SHARES_MAX = 1000;

/** `sharesAt` returns the rows of the share that a path below `sys/shares/` names. */
export function policiesWhoCanPath(
  services: ReviewServices,
  systems: () => readonly SystemBackend[],
  sharesAt: (review: Review, path: string) => readonly Share[],
): SystemPath {
  return defineSystemPath({
    pattern: "policies/who-can",
    effect: "none",
    access: "sudo",
    omitsAuditedData: true,
    fields: {
      path: {
        type: "string",
        meaning: "trimmed",
        description: "The name of a secret, a path of the API, a folder, or a pattern with + and *.",
        default: "",
      },
      operation: { type: "string", description: `One of ${ASKED_OPERATIONS.join(", ")}.`, default: "read" },
      further: {
        type: "string-slice",
        description: `At most ${FURTHER_QUESTIONS_MAX} more questions, each an operation, a space and a path. Their holders have the number of their question, from 1 on.`,
      },
      client: CLIENT_FIELD,
      with_disabled: { type: "bool", description: "Judge disabled entities as if they were enabled.", default: false },
      without_shares: {
        type: "string-slice",
        size: "large",
        description: `Judge as if these shares had ended, at most ${ENDED_SHARES_MAX}. Each is a path below sys/shares/.`,
      },
    },
    operations: {
      update: {
        summary: "List the holders of an operation on a path.",
        // A preparation reads one state, and guards none of its rows.
        prepare: async (context, fields) => {
          const first = askedOf(fields.get("path"), fields.get("operation"));
          const further = furtherQuestions(fields.get("further") ?? []);
          const ended = fields.get("without_shares") ?? [];
          if (ended.length > ENDED_SHARES_MAX)
            throw invalidField(`without_shares takes at most ${ENDED_SHARES_MAX} shares`);
          return await queuedReview(services, context, async (present) => {
            const review = { ...present, endedShares: ended.flatMap((path) => sharesAt(present, path)) };
            const even = fields.get("with_disabled") ? "disabled" : undefined;
            const list = await HolderList.open(review, context, fields.get("client"), even);
            const parts = { review, systems: systems(), list };
            const questions = await questionsOf(parts, context, first);
            const [asked = first] = questions;
            await whoCan(parts, context, questions);
            for (const [index, each] of further.entries()) {
              list.question = index + 1;
              await whoCan(parts, context, await questionsOf(parts, context, each));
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

/** Returns the paths of the API that a typed path stands for. If there are several, all are patterns. */
async function questionsOf(parts: ReviewParts, context: SystemContext, given: Asked): Promise<readonly Asked[]> {
  const { review, list } = parts;
  const questions: Asked[] = [];
  for (const path of inEachMount(review, context.namespace, given.path)) {
    const asked = asPathOfApi(parts, context, { ...given, path });
    const stored = await storedAt(review, context.namespace, { path: asked.path, nowMs: review.nowMs });
    const folder = { ...asked, path: `${asked.path}/*`, isPattern: true };
    if (stored === "both" && !asked.isPattern)
      list.warn(`this is about the secret, and a folder has the same name: for that, ask about ${path}/`);
    if (stored !== "folder") questions.push(asked);
    if (stored === "folder" || (stored === "both" && asked.isPattern)) questions.push(folder);
  }
  return questions;
}

/** Turns the name of a secret into the path that serves the operation. */
function asPathOfApi({ review, list }: ReviewParts, { namespace }: SystemContext, asked: Asked): Asked {
  const secret = namedSecret(review, namespace, asked.path, asked.operation);
  if (secret?.isEndpoint)
    list.warn(`this is an endpoint of the engine: for a secret of this name, ask about ${secret.path}`);
  return secret?.isEndpoint === false ? { ...asked, path: secret.path } : asked;
}

async function whoCan(parts: ReviewParts, context: SystemContext, questions: readonly Asked[]): Promise<void> {
  const { review, systems, list } = parts;
  const { services, tx } = review;
  for (const asked of questions) {
    const { target } = locatePath(services, systems, tx, asked.path);
    if (target !== undefined || !asked.isPattern) warnAbout(list, target, asked);
  }
  const tree = services.namespaces.tree(tx, "read");
  const homes = questions.flatMap((asked) => homesOf(tree, context.namespace, asked).map((home) => ({ home, asked })));
  for (const [namespace, own] of Map.groupBy(homes, ({ home }) => home.namespace)) {
    if (isBehindSeal(namespace)) {
      list.warn(`the namespace ${list.placeOf(namespace)} is sealed, so its holders are not listed`, "doubts");
      continue;
    }
    const inquiries: Inquiry[] = [];
    for (const { home, asked } of own)
      inquiries.push(inquiryOf(parts, home, asked, await followerPaths(review, home, asked)));
    await addHome(parts, namespace, inquiries);
    for (const { asked, followers } of inquiries)
      await addFollowerReaders({ review, list, within: context.namespace, asked }, namespace, followers);
  }
  if (context.namespace.parent !== undefined)
    list.warn("tokens of the enclosing namespaces may have this access too, and are not listed");
}

/** A holder that answers several of the questions is listed once. */
async function addHome(
  { review, list }: ReviewParts,
  namespace: Namespace,
  inquiries: readonly Inquiry[],
): Promise<void> {
  const scopes = inquiries.map(({ question }) => question.scopes);
  const known = scopes.every((each) => each !== undefined) ? scopes.flat() : undefined;
  await list.addHolders(namespace, await Candidates.reaching(review, namespace, known), async (holder) => {
    const answers: (Answer | undefined)[] = [];
    for (const { ofHolder } of inquiries) answers.push(await ofHolder(holder));
    return merged(answers);
  });
  await list.addStanding(
    namespace,
    (standing) => merged(inquiries.map(({ ofStanding }) => ofStanding(standing))),
    (mount) => inquiries.some(({ reachesMount }) => reachesMount(mount)),
  );
  for (const { question, asked } of inquiries) {
    if (question instanceof PathQuestion && question.hasRulesBelow && !asked.path.endsWith("/"))
      list.warn(`some rules name paths below this one: to ask about all of them, use the folder ${asked.path}/`);
  }
}

function merged(answers: readonly (Answer | undefined)[]): Answer | undefined {
  const found = answers.filter((each) => each !== undefined);
  if (found.length < 2) return found[0];
  const rules = new Map(found.flatMap((each) => each.rules).map((rule) => [JSON.stringify(rule), rule]));
  const isGated = found.map(({ conditions }) => conditions.includes("approval"));
  const isPartlyGated = found.some((each) => each.partly_gated) || new Set(isGated).size > 1;
  return {
    rules: [...rules.values()],
    conditions: [...new Set(found.flatMap(({ conditions }) => conditions))],
    ...(isPartlyGated && { partly_gated: true }),
    reaches: [...new Set(found.flatMap(({ reaches = [] }) => reaches))],
    except: [...new Set(found.flatMap(({ except = [] }) => except))],
  };
}

function inquiryOf(
  { review, systems, list }: ReviewParts,
  { namespace, path }: Home,
  asked: Asked,
  followers: readonly string[],
): Inquiry {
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
  const protections = new ProtectedAccess(review, namespace, { path, operation });
  const ofHolder = async (holder: Holder): Promise<Answer | undefined> => {
    const plain = await access.of(holder);
    if (plain === undefined) return undefined;
    const found = protections.added(holder, twins ? await twins.added(holder, plain) : plain);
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
  };
  const pattern = parsePattern(path);
  const ofStanding = (standing: Standing): Answer | undefined => {
    const parts = operation === "recover" ? [] : reachedParts(standing, path, sentAs(operation));
    if (parts.length === 0) return undefined;
    const access = {
      rules: [],
      conditions: standing.bounds.length > 0 && parts.some(hasWildcards) ? ["policies"] : [],
    };
    return asked.isPattern ? { ...access, reaches: parts.map((each) => place + each), except: [] } : access;
  };
  // A reference lies in the mount of its follower.
  const reachesMount = (mount: string): boolean =>
    commonPath(pattern, parsePattern(`${mount}*`)) !== undefined || followers.some((each) => each.startsWith(mount));
  return { asked, question, followers, ofHolder, ofStanding, reachesMount };
}

function warnAbout(list: HolderList, target: Target | undefined, { operation }: Asked): void {
  if (target === undefined) list.warn("no mount serves this path");
  else if (!takesPolicy(target, sentAs(operation)))
    list.warn("this path needs no policy, so clients that are not listed can use it too", "against");
}
