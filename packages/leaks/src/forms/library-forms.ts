/**
 * The rules of secretlint. They are called directly and only for a text with one of their keywords: the library's own
 * runner is asynchronous, applies every rule to every text, and lets a comment in the text switch the rules off.
 */
import { rules } from "@secretlint/secretlint-rule-preset-recommend";
import { present } from "@strongroom/runtime";
import { isRandom } from "../text/randomness.ts";
import { type Form, isFilledIn } from "./form.ts";

/** The part of a rule's interface that the rules use. */
interface LibraryRule {
  readonly meta: { readonly id: string };
  create(
    context: RuleContext,
    options: object,
  ): { file(source: { readonly content: string; readonly filePath: string }): unknown };
}

interface Message {
  readonly id: string;
  readonly values: Readonly<Record<string, string>>;
}

interface RuleContext {
  createTranslator(): (id: string, values: Message["values"]) => Message;
  report(problem: { readonly message: Message; readonly range: readonly [number, number] }): void;
}

const CREDENTIAL_MIN = 10;
const RANDOM_END = 32;

/** The keywords of each rule, by the end of its id. */
const KEYWORDS: Readonly<Record<string, string>> = {
  "1password": "ops_ey",
  anthropic: "sk-ant-",
  aws: "AKIA ASIA ECRET_ACCESS ECRETACCESS ecret_access ecret_Access ecretAccess ecretaccess",
  cloudflare: "cfk_ cfut_ cfat_",
  databricks: "dapi",
  docker: "dckr_pat_",
  figma: "figd_",
  github: "ghp_ gho_ ghu_ ghs_ ghr_ github_pat_",
  gitlab: "glpat-",
  grafana: "glc_ glsa_",
  groq: "gsk_",
  huggingface: "hf_",
  linear: "lin_api_",
  notion: "ntn_",
  npm: "npm_",
  openai: "T3BlbkFJ",
  sendgrid: "SG.",
  slack: "xox xapp- hooks.slack.com",
  stripe: "k_live_ k_test_",
  tailscale: "tskey-",
  vercel: "vcp_ vci_ vca_ vcr_ vck_",
};

/**
 * `gcp` reads files by their names, and `shopify` accepts letters that no token has. Our own forms of tokens, keys and URLs
 * include what the others find.
 */
const UNUSED = new Set([
  "gcp",
  "shopify",
  "hashicorp-vault",
  "filter-comments",
  "basicauth",
  "database-connection-string",
  "privatekey",
]);

/** Throws if the library has a rule without keywords, which only an upgrade can cause. */
export function libraryForms(): readonly Form[] {
  return (rules as unknown as readonly LibraryRule[]).flatMap((rule) => {
    const name = rule.meta.id.replace("@secretlint/secretlint-rule-", "");
    if (UNUSED.has(name)) return [];
    const keywords = present(KEYWORDS[name], `the rule ${name} has keywords`).split(" ");
    return [{ rule: name, keywords, find: finderOf(rule) }];
  });
}

/** True for a placeholder, and for an identifier with a token's prefix. The name of a token's type is neither. */
function isLookalike(text: string): boolean {
  if (text.length < CREDENTIAL_MIN || text.includes(" ")) return false;
  return !isFilledIn(text) || (text.length > RANDOM_END && !isRandom(text.slice(-RANDOM_END)));
}

function finderOf(rule: LibraryRule): Form["find"] {
  let found: (readonly [number, string])[] = [];
  const context: RuleContext = {
    createTranslator: () => (id, values) => ({ id, values }),
    report({ message: { id, values }, range: [start] }) {
      const value = Object.values(values).join(" ");
      if (Object.values(values).some(isLookalike)) return;
      // The ids of accounts, users and roles are no credentials.
      if (id !== "AWSAccountID" && (id !== "AWSAccessKeyID" || /^A[KS]IA/.test(value))) found.push([start, value]);
    },
  };
  const handler = rule.create(context, { enableIDScanRule: true });
  return (content) => {
    found = [];
    handler.file({ content, filePath: "" });
    return found;
  };
}
