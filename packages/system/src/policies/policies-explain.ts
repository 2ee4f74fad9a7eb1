/** `sys/policies/explain`: explains why a request would be allowed or denied, without executing it. */

import { inNamespace } from "@strongroom/core/common";
import {
  type CoreServices,
  defineSystemPath,
  type SystemBackend,
  type SystemPath,
  type Target,
  takesPolicy,
} from "@strongroom/core/endpoint";
import { passesWithoutRule } from "@strongroom/core/pipeline";
import type { TokenEntry } from "@strongroom/core/token";
import { type JsonValue, LogicalError, lowerCase } from "@strongroom/logical";
import {
  type AclQuery,
  type CompiledAcl,
  type Decision,
  describeFactors,
  type Explanation,
  explain,
  explainOpen,
  type Factor,
} from "@strongroom/policy";
import { present } from "@strongroom/runtime";
import { withOpenOperations } from "../access/open-paths.ts";
import {
  ASKED_OPERATIONS,
  operationOf,
  pathOf,
  policyCheckOf,
  sentAs,
  tokenOfAccessor,
  tokenOfId,
} from "../access/policy-body.ts";
import { protectionFactors } from "../access/protected-request.ts";
import { namedSecret, nameOfPath, storePathOf } from "../access/secret-names.ts";
import { TOKEN_TEXT } from "../common/named-token.ts";

const WITHHELD =
  "its entity may do that, but the token has only its named policies: name a further one, or create it with no_identity_policies=false";

export function policiesExplainPath(
  services: Pick<CoreServices, "budgets" | "identities" | "mounts" | "namespaces" | "policies" | "shares" | "tokens">,
  systems: () => readonly SystemBackend[],
): SystemPath {
  const { policies, tokens, namespaces } = services;
  return defineSystemPath({
    pattern: "policies/explain",
    effect: "none",
    access: "policy",
    fields: {
      path: {
        type: "string",
        meaning: "trimmed",
        description: "The path of the request, or the name of a secret, such as secret/app.",
        default: "",
      },
      operation: {
        type: "string",
        description: `The operation to explain: one of ${ASKED_OPERATIONS.join(", ")}.`,
        default: "read",
      },
      parameters: {
        type: "object",
        secret: true,
        size: "body",
        description: "The request's parameters, if rules restrict them.",
      },
      wrap_ttl: { type: "duration", description: "The requested wrapping TTL." },
      sudo: {
        type: "bool",
        description: "Require the sudo capability too; root-protected paths always do.",
        default: false,
      },
      token: {
        ...TOKEN_TEXT,
        description: "Another token than this request's: needs access to sys/capabilities.",
        default: "",
      },
      accessor: {
        type: "string",
        description: "Another token, by its accessor: needs access to sys/capabilities-accessor.",
        default: "",
      },
    },
    operations: {
      update: {
        summary: "Why a request would be allowed or denied.",
        handler: async (context, fields) => {
          const { pacer } = context;
          await pacer.step();
          const { transaction, token: own } = context;
          const acl = policies.aclOf(transaction, own, "read");
          const [id, accessor] = [fields.get("token"), fields.get("accessor")];
          let token = own;
          if (id !== "" || accessor !== "") {
            requireCapabilities(acl, id === "" ? "sys/capabilities-accessor" : "sys/capabilities");
            token =
              id === ""
                ? tokenOfAccessor(tokens, transaction, accessor, context.nowMs)
                : tokenOfId(services, transaction, id, context.nowMs);
          }
          const parameters = fields.get("parameters");
          const body = parameters?.isObject() ? parameters : undefined;
          const wrapTtlSeconds = fields.get("wrap_ttl");
          const given = pathOf(fields.get("path"));
          const operation = operationOf(fields.get("operation"));
          const { path, name } = visibleNames(acl, { services, tx: transaction }, context.namespace, given, operation);
          const {
            acl: asker,
            target,
            asked,
            effect,
          } = policyCheckOf(services, systems(), transaction, { token, path });
          const query: AclQuery = {
            ...asked,
            operation,
            effect: asker.gated.length === 0 ? [] : effect(operation, { body, query: new Map() }),
            sudo: asked.sudo === true || fields.get("sudo"),
            ...(body && { parameters: body }),
            ...(wrapTtlSeconds === undefined ? undefined : { wrapTtlSeconds }),
          };
          const home = present(namespaces.tree(transaction, "read").ownerOf(token), "a valid token has a namespace");
          const names = inNamespace(transaction, home, () => policies.namesOf(transaction, token));
          const reader = inNamespace(transaction, home, () => policies.aclOf(transaction, own, "read"));
          const whole = { ...token, noIdentityPolicies: undefined };
          let mayReadAll = true;
          // The policies of its entity may deny, also if they grant it nothing.
          for (const policy of inNamespace(transaction, home, () => policies.namesOf(transaction, whole))) {
            await pacer.step(policy.length);
            mayReadAll &&= mayRead(reader, policy);
          }
          const protections = () =>
            protectionFactors(services, systems(), transaction, { token, path, operation, body });
          const explanation = takesPolicy(target, sentAs(operation))
            ? underProtections(explainRules(asker, { target, query, mayReadAll }), query, protections)
            : explainOpen(asker, query);
          await pacer.step(path.length);
          const granted = withOpenOperations(explanation.granted, target);
          const wholeAcl = () => policyCheckOf(services, systems(), transaction, { token: whole, path }).acl;
          const hints = [...withheldHints(token, explanation, () => wholeAcl().check(query)), ...explanation.hints];
          return {
            kind: "data",
            data: {
              ...explanationBody(query, { ...explanation, granted, hints }, names),
              ...(name !== path && { name }),
            },
          };
        },
      },
    },
    synopsis: "Why a request would be allowed or denied.",
    description:
      "Nothing is executed, and only a gate that follows an object to its other names depends on what exists. The position and text of rules are " +
      "shown to clients that may read every policy of the token in question; all others get the decision, what is granted on " +
      "the path, and a rule that would grant the rest.",
  });
}

function explainRules(
  acl: CompiledAcl,
  { target, query, mayReadAll }: { target: Target | undefined; query: AclQuery; mayReadAll: boolean },
): Explanation {
  if (!passesWithoutRule(target, query, acl.check(query))) return explain(acl, query, mayReadAll);
  const text = `${JSON.stringify(query.path)} needs no rule of its own: the rights on what the request names decide`;
  return { ...explainOpen(acl, query), text };
}

/** A protection holds a request that the policies allow. */
function underProtections(explanation: Explanation, query: AclQuery, factorsOf: () => readonly Factor[]): Explanation {
  const factors = explanation.outcome === "denied" ? [] : factorsOf();
  if (factors.length === 0) return explanation;
  const what = `${query.operation} on ${JSON.stringify(query.path)}`;
  const text = `${what} is allowed only with approval: a protection requires ${describeFactors(factors)}`;
  return { ...explanation, outcome: "denied", reason: "approval", text };
}

/** `withEntity` decides as if the token had the grants of its entity. */
function withheldHints(token: TokenEntry, { outcome }: Explanation, withEntity: () => Decision): readonly string[] {
  return token.noIdentityPolicies && outcome === "denied" && withEntity().outcome !== "denied" ? [WITHHELD] : [];
}

/** A client learns nothing about a mount that is hidden from it. */
function visibleNames(acl: CompiledAcl, ...[scope, within, given, operation]: Parameters<typeof namedSecret>) {
  const mount = storePathOf(scope, within, given)?.mount;
  if (mount === undefined || !acl.reaches(mount)) return { path: given, name: given };
  const secret = namedSecret(scope, within, given, operation);
  const path = secret?.isEndpoint === false ? secret.path : given;
  return { path, name: nameOfPath(scope, within, path) };
}

/**
 * For another token this reveals what `sys/capabilities` does, so it needs the same permission. Throws `LogicalError`.
 */
function requireCapabilities(acl: CompiledAcl, path: string): void {
  if (acl.check({ path, operation: "update" }).outcome === "allowed") return;
  throw new LogicalError("permission_denied", `explaining the permissions of another token needs update on ${path}`, {
    fromState: true,
  });
}

function mayRead(acl: CompiledAcl, policy: string): boolean {
  return ["sys/policies/acl/", "sys/policy/"].some((prefix) => {
    const spelling = { prefix, respell: lowerCase };
    return acl.check({ path: prefix + policy, spelling, operation: "read" }).outcome === "allowed";
  });
}

function explanationBody(
  { path, operation }: AclQuery,
  explanation: Explanation,
  policies: readonly string[],
): { readonly [key: string]: JsonValue } {
  const { outcome, reason, capability, text, granted, rules, overruled, suggestion, hints } = explanation;
  const place = ({ policy, pattern, at }: Explanation["rules"][number]): { readonly [key: string]: JsonValue } => {
    return { policy, path: pattern, line: at.line, column: at.column };
  };
  return {
    path,
    operation,
    allowed: outcome === "allowed",
    depends_on_parameters: outcome === "parameters",
    reason,
    explanation: text,
    required_capability: capability ?? "",
    capabilities: granted,
    policies,
    rules: rules.map(place),
    overruled: overruled.map((rule) => ({ ...place(rule), because: rule.because })),
    suggestion: suggestion ?? "",
    hints,
  };
}
