/** The page of metrics, from the calls that define them. Most exist only in a process that has done their work. */
import { type Argument, type Expression, parseSync, Visitor } from "oxc-parser";
import type { Descriptions } from "./descriptions.ts";
import { code, type Page, page, table } from "./markdown.ts";
import { read, sourceFiles } from "./sources.ts";

export interface Metric {
  readonly file: string;
  readonly kind: string;
  readonly name: string;
  /** Undefined unless it is a literal, or a constant with one. */
  readonly help: string | undefined;
  /** Undefined unless the call spells them out. */
  readonly labels: readonly string[] | undefined;
}

const KINDS = new Set(["counter", "gauge", "histogram"]);

/** The sections of the page, and the files or names of their metrics. The first match counts. */
const GROUPS: readonly (readonly [title: string, pattern: RegExp])[] = [
  ["Agent and proxy", /^apps\/agent\//],
  ["Kubernetes", /^apps\/kubernetes\//],
  ["Conditions", / strongroom_condition/],
  ["Requests", / (?:vault_core_handle|vault_quota|strongroom_(?:responses|login|bridge|watch|budget|approval))/],
  ["Seal", / (?:vault_core_unsealed|strongroom_(?:seal|auto_unseal|member_unsealed))/],
  ["Disk and clocks", / strongroom_(?:wal|disk|scrub|clock|log_time)/],
  ["Consensus", /^packages\/cluster\//],
  ["Audit", / \w+_audit_/],
  ["Leases, mounts and namespaces", / (?:vault_expire|strongroom_(?:leases|mounts|namespaces))/],
  ["Process", /^apps\/server\//],
  ["Background work", /^/],
];

/** Returns each definition of a metric in the product. */
export function definedMetrics(): Metric[] {
  return sourceFiles("{packages,apps}/*/src/**/*.ts").flatMap((file) => {
    const source = read(file);
    return /\.(?:counter|gauge|histogram)\(/.test(source) ? metricsIn(file, source) : [];
  });
}

export function metricsIn(file: string, source: string): Metric[] {
  const found: Metric[] = [];
  const constants = new Map<string, Expression>();
  const resolved = (node: Argument | undefined): Argument | undefined =>
    node?.type === "Identifier" ? (constants.get(node.name) ?? node) : node;
  new Visitor({
    VariableDeclarator({ id, init }) {
      if (id.type === "Identifier" && init !== null) constants.set(id.name, init);
    },
    CallExpression({ callee, arguments: given }) {
      if (callee.type !== "MemberExpression" || callee.property.type !== "Identifier") return;
      const kind = callee.property.name;
      const name = literal(given[0]);
      if (!KINDS.has(kind) || name === undefined) return;
      const labels = labelsOf(resolved(given[kind === "histogram" ? 3 : 2]));
      found.push({ file, kind, name, help: literal(resolved(given[1])), labels });
    },
  }).visit(parseSync(file, source).program);
  return found;
}

export function metricsPage(descriptions: Descriptions): Page {
  const metrics = [...new Map(definedMetrics().map((metric) => [metric.name, metric])).values()];
  const byGroup = Map.groupBy(
    metrics.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    ({ file, name }) => GROUPS.find(([, pattern]) => pattern.test(`${file} ${name}`)),
  );
  const row = ({ name, kind, labels, help }: Metric): string[] => [
    code(name),
    kind,
    labels?.map(code).join(", ") ?? descriptions.line(`the labels of ${name}`, undefined),
    descriptions.line(`metric ${name}`, help),
  ];
  // The server's groups come first.
  const sections = [...GROUPS.slice(2), ...GROUPS.slice(0, 2)].flatMap((group) => [
    `## ${group[0]}`,
    group === GROUPS[0] ? "The proxy has `vault_proxy_` in place of `vault_agent_`." : "",
    table(["metric", "type", "labels", "meaning"], (byGroup.get(group) ?? []).map(row)),
  ]);
  return page("metrics.md", { title: "Metrics", source: "the files that end in -metrics.ts" }, [LEAD, ...sections]);
}

function literal(node: Argument | undefined): string | undefined {
  return node?.type === "Literal" && typeof node.value === "string" ? node.value : undefined;
}

function labelsOf(node: Argument | undefined): string[] | undefined {
  if (node === undefined) return [];
  if (node.type !== "ObjectExpression") return undefined;
  const names = node.properties.flatMap((each) =>
    each.type === "Property" && each.key.type === "Identifier" ? [each.key.name] : [],
  );
  return names.length === node.properties.length ? names : undefined;
}

const LEAD = `\`GET /v1/sys/metrics?format=prometheus\` returns the metrics of all threads of a node. It needs a token, unless the listener
has \`unauthenticated_metrics_access\`. Without \`format\` the response is JSON, except for a client whose \`Accept\` header asks
for Prometheus' format. Times are in milliseconds unless the name has a unit. The agent and the Kubernetes parts serve their own
metrics.`;
