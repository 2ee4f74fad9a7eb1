/** `sys/move-plan`: what a move of KV secrets would take along, end and leave behind. */
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { findMount, type Mount } from "@strongroom/core/mounts";
import { engineContextOf } from "@strongroom/core/pipeline";
import { overlapping } from "@strongroom/core/policies";
import { sectionsOf } from "@strongroom/core/shares";
import { mountTrash } from "@strongroom/core/trash";
import {
  checkBodyPath,
  denied,
  LogicalError,
  type LogicalResponse,
  type MoveFinding,
  type MovePlan,
  type MoveQuestion,
  type OtherPaths,
  refused,
} from "@strongroom/logical";
import { commonPath, type PathPattern, parsePattern } from "@strongroom/policy";
import { present, trimAround } from "@strongroom/runtime";
import { requestsEndedBy } from "../approvals/requests-of-move.ts";

type Services = Parameters<typeof engineContextOf>[0]["services"] & Pick<CoreServices, "trash">;

/** A secret, or a folder with its slash. */
interface End {
  readonly mount: Mount;
  readonly folder: string;
}

export function movePlanPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "move-plan",
    effect: "none",
    access: "policy",
    needsNoRule: true,
    omitsAuditedData: true,
    fields: {
      source: {
        type: "string",
        description: 'The secret or the folder with its mount, such as "secret/shop".',
        default: "",
      },
      destination: { type: "string", description: "The new path with its mount.", default: "" },
      recursive: { type: "bool", description: "If true, the paths are folders.", default: false },
      skip_existing: { type: "bool", description: "If true, secrets whose new path is taken stay.", default: false },
    },
    operations: {
      update: {
        summary: "Show what a move of secrets would do.",
        // A preparation reads one state, and guards none of its rows.
        async prepare(context, fields): Promise<LogicalResponse> {
          const [source = "", destination = ""] = [fields.get("source"), fields.get("destination")].map((path) =>
            trimAround(path, "/"),
          );
          const question = {
            source,
            destination,
            isFolder: fields.get("recursive"),
            skipsExisting: fields.get("skip_existing"),
          };
          const { counts, fits, findings } = await planOf(services, context, question).catch(asDenial);
          return { kind: "data", data: { ...counts, atomic: fits, findings: findings.map((each) => ({ ...each })) } };
        },
        handler: ({ prepared }) => prepared as LogicalResponse,
      },
    },
    synopsis: "What a move of KV secrets takes along, and what uses their old path.",
    description:
      "It needs no rule of its own, and changes nothing. A token without the rights for the move learns only which one it lacks. Each of `findings` has a `kind`, a `text` and an " +
      "`outcome`: moves, stays, ends, in_use (the move needs force), denied, refused, or unseen (the token may not look at it). " +
      "`atomic` is false if the versions, with those in the trash, exceed one request. sys/request-plan tells of gates and protections.",
  });
}

/** Both paths of the question have their mounts. Throws `LogicalError`. */
async function planOf(services: Services, context: SystemContext, question: MoveQuestion): Promise<MovePlan> {
  const { transaction: tx, nowMs } = context;
  const others = afterApproval(services, context);
  const from = endAt(services, context, question.source, question.isFolder);
  const source = trimAround(from?.folder ?? "", "/");
  if (
    from === undefined ||
    others.permission(trimAround(`${from.mount.info.path}move/${source}`, "/"), "update") === "never"
  )
    throw denied('this token needs the capability "update" on move/ of the source, in a KV engine with versions');
  const { backend, info } = from.mount;
  if (backend.planMove === undefined) throw refused(`there is no KV engine with versions at "${info.path}"`);
  const engine = {
    ...engineContextOf({ services, tx, nowMs }, from.mount),
    others,
    mountTrash: () => mountTrash(services, tx, from.mount, nowMs),
  };
  const plan = await backend.planMove(engine, { ...question, source });
  const to = present(
    endAt(services, context, question.destination, question.isFolder),
    "the engine has found the destination",
  );
  const requests = await requestsEndedBy(
    services,
    context,
    `${info.path}${backend.watchable?.dataPrefix}${from.folder}`,
  );
  return {
    ...plan,
    findings: [...plan.findings, ...requests, ...(await policiesLeft(services, context, { from, to }))],
  };
}

/** A token that may not move the secrets learns nothing else. */
function asDenial(error: unknown): MovePlan {
  if (!(error instanceof LogicalError) || error.code !== "permission_denied") throw error;
  const findings = [{ kind: "secret", outcome: "denied", text: `${error.message}.` }] as const;
  return { counts: { secrets: 0, versions: 0, skipped: 0 }, fits: true, findings };
}

function endAt({ mounts }: Services, context: SystemContext, path: string, isFolder: boolean): End | undefined {
  if (path !== "") checkBodyPath(path);
  const mount = findMount(mounts.table(context.transaction, "read"), `${path}/`);
  return mount && { mount, folder: (isFolder ? `${path}/` : path).slice(mount.info.path.length) };
}

/** Returns the client's rights as they are once the approvers of the move have agreed. */
function afterApproval({ policies }: Services, context: SystemContext): OtherPaths {
  const others = present(context.others, "a plan asks the policies");
  const acl = policies.aclOf(context.transaction, context.token, "read");
  return {
    ...others,
    permission(path, capability, when) {
      const permission = others.permission(path, capability, when);
      if (permission !== "sometimes" || when === "unapproved" || capability === "sudo") return permission;
      return acl.check({ path, operation: capability, pastGates: true }).outcome === "allowed" ? "always" : permission;
    },
  };
}

/** Names the policies with a rule that matches the source, and not the same route of the destination. */
async function policiesLeft(
  { policies }: Services,
  { transaction: tx, pacer, others, namespace }: SystemContext,
  { from, to }: Readonly<Record<"from" | "to", End>>,
): Promise<readonly MoveFinding[]> {
  const unseen = (text: string): MoveFinding => ({ kind: "policy", outcome: "unseen", text });
  if (others?.permission("sys/policies/acl/", "list") !== "always")
    return [unseen("The policies that name the old path need list on sys/policies/acl.")];
  const scopesOf = (end: End): readonly PathPattern[] =>
    sectionsOf(end, "editor").map(({ path }) => parsePattern(path.endsWith("/") ? `${path}*` : path));
  const [old, moved] = [scopesOf(from), scopesOf(to)];
  const meets = (pattern: PathPattern, scope: PathPattern | undefined): boolean =>
    scope !== undefined && commonPath(pattern, scope) !== undefined;
  const rules = new Map<string, readonly string[]>();
  for await (const { name, patterns } of overlapping(pacer, policies.reaches(tx), old)) {
    await pacer.step(patterns.length * old.length);
    const left = patterns.filter((each) => old.some((scope, at) => meets(each, scope) && !meets(each, moved[at])));
    if (left.length > 0)
      rules.set(
        name,
        left.map(({ key }) => key),
      );
  }
  const findings = [...rules.keys()].sort().map(
    (name): MoveFinding => ({
      kind: "policy",
      outcome: "stays",
      text: `The policy ${name} names the old path: ${rules.get(name)?.join(", ")}.`,
    }),
  );
  return namespace.parent ? [...findings, unseen("The policies of enclosing namespaces were not searched.")] : findings;
}
