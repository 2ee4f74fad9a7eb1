// Tokens of vendors, each in one of the places where tokens get left behind.

import { base64Of, type LeakSample, type SampleValues } from "./sample-values.ts";

/** Returns a token for each usual name of its variable. */
function tokens(r: SampleValues): Record<string, string> {
  const openAiMark = base64Of("OpenAI");
  return {
    GITHUB_TOKEN: `ghp_${r.checksummed()}`,
    GITHUB_OAUTH_TOKEN: `gho_${r.checksummed()}`,
    GITHUB_APP_TOKEN: `ghs_${r.checksummed()}`,
    GITHUB_PAT: `github_pat_11${r.upper(7)}${r.alnum(13)}_${r.alnum(59)}`,
    GITLAB_TOKEN: `glpat-${r.urlSafe(20)}`,
    GITLAB_RUNNER_TOKEN: `glrt-${r.urlSafe(20)}`,
    GITLAB_DEPLOY_TOKEN: `gldt-${r.urlSafe(20)}`,
    GITLAB_TRIGGER_TOKEN: `glptt-${r.hex(40)}`,
    NPM_TOKEN: `npm_${r.checksummed()}`,
    PYPI_TOKEN: `pypi-${Buffer.concat([Buffer.from("\x02\x01\x08pypi.org\x02$"), r.bytes(120)]).toString("base64url")}`,
    RUBYGEMS_API_KEY: `rubygems_${r.hex(48)}`,
    NUGET_API_KEY: `oy2${r.lower(43)}`,
    DOCKERHUB_TOKEN: `dckr_pat_${r.urlSafe(27)}`,
    SLACK_BOT_TOKEN: `xoxb-${r.digits(12)}-${r.digits(13)}-${r.alnum(24)}`,
    SLACK_USER_TOKEN: `xoxp-${r.digits(12)}-${r.digits(12)}-${r.digits(13)}-${r.hex(32)}`,
    SLACK_APP_TOKEN: `xapp-1-A${r.upper(10)}-${r.digits(13)}-${r.hex(64)}`,
    SLACK_WEBHOOK: `https://hooks.slack.com/services/T${r.upper(10)}/B${r.upper(10)}/${r.alnum(24)}`,
    DISCORD_WEBHOOK: `https://discord.com/api/webhooks/${r.digits(19)}/${r.urlSafe(68)}`,
    DISCORD_BOT_TOKEN: `${base64Of(`1${r.digits(17)}`)}.${r.urlSafe(6)}.${r.urlSafe(38)}`,
    TELEGRAM_BOT_TOKEN: `${r.digits(10)}:AA${r.urlSafe(33)}`,
    STRIPE_SECRET_KEY: `sk_live_51${r.alnum(97)}`,
    STRIPE_RESTRICTED_KEY: `rk_live_${r.alnum(24)}`,
    STRIPE_WEBHOOK_SECRET: `whsec_${r.alnum(32)}`,
    SQUARE_ACCESS_TOKEN: `sq0atp-${r.urlSafe(22)}`,
    SHOPIFY_ACCESS_TOKEN: `shpat_${r.hex(32)}`,
    SENDGRID_API_KEY: `SG.${r.urlSafe(22)}.${r.urlSafe(43)}`,
    MAILGUN_API_KEY: `key-${r.hex(32)}`,
    MAILCHIMP_API_KEY: `${r.hex(32)}-us14`,
    BREVO_API_KEY: `xkeysib-${r.hex(64)}-${r.alnum(16)}`,
    TWILIO_AUTH_TOKEN: r.hex(32),
    OPENAI_API_KEY: `sk-${r.alnum(20)}${openAiMark}${r.alnum(20)}`,
    OPENAI_PROJECT_KEY: `sk-proj-${r.urlSafe(74)}${openAiMark}${r.urlSafe(74)}`,
    ANTHROPIC_API_KEY: `sk-ant-api03-${r.urlSafe(93)}AA`,
    HF_TOKEN: `hf_${r.letters(34)}`,
    GROQ_API_KEY: `gsk_${r.alnum(52)}`,
    REPLICATE_API_TOKEN: `r8_${r.alnum(37)}`,
    GOOGLE_API_KEY: `AIzaSy${r.urlSafe(33)}`,
    GOOGLE_CLIENT_SECRET: `GOCSPX-${r.urlSafe(28)}`,
    GOOGLE_ACCESS_TOKEN: `ya29.a0${r.urlSafe(160)}`,
    AZURE_CLIENT_SECRET: `${r.alnum(3)}8Q~${r.urlSafe(34)}`,
    DIGITALOCEAN_TOKEN: `dop_v1_${r.hex(64)}`,
    CLOUDFLARE_API_TOKEN: r.urlSafe(40),
    HEROKU_API_KEY: r.uuid(),
    NETLIFY_AUTH_TOKEN: `nfp_${r.alnum(36)}`,
    VAULT_TOKEN: `hvs.CAESI${r.urlSafe(90)}`,
    TERRAFORM_TOKEN: `${r.alnum(14)}.atlasv1.${r.alnum(67)}`,
    PULUMI_ACCESS_TOKEN: `pul-${r.hex(40)}`,
    DOPPLER_TOKEN: `dp.pt.${r.alnum(43)}`,
    DATABRICKS_TOKEN: `dapi${r.hex(32)}`,
    DATADOG_API_KEY: r.hex(32),
    NEW_RELIC_API_KEY: `NRAK-${r.upper(27)}`,
    GRAFANA_TOKEN: `glsa_${r.alnum(32)}_${r.hex(8)}`,
    SENTRY_AUTH_TOKEN: `sntryu_${r.hex(64)}`,
    SONAR_TOKEN: `squ_${r.hex(40)}`,
    ATLASSIAN_API_TOKEN: `ATATT3xFfGF0${r.urlSafe(171)}=${r.hex(8).toUpperCase()}`,
    LINEAR_API_KEY: `lin_api_${r.alnum(40)}`,
    NOTION_TOKEN: `ntn_${r.digits(11)}${r.alnum(35)}`,
    POSTMAN_API_KEY: `PMAK-${r.hex(24)}-${r.hex(34)}`,
    AIRTABLE_TOKEN: `pat${r.alnum(14)}.${r.hex(64)}`,
    PLANETSCALE_TOKEN: `pscale_tkn_${r.urlSafe(43)}`,
    TAILSCALE_AUTH_KEY: `tskey-auth-k${r.alnum(10)}CNTRL-${r.alnum(33)}`,
    ARTIFACTORY_API_KEY: `AKCp8${r.alnum(68)}`,
    SUPABASE_SERVICE_KEY: r.jwt("HS256", {
      iss: "supabase",
      ref: r.lower(20),
      role: "service_role",
      exp: 2_100_000_000,
    }),
    SOPS_AGE_KEY: `AGE-SECRET-KEY-1${r.text("QPZRY9X8GF2TVDW0S3JN54KHCE6MUA7L", 58)}`,
  };
}

type Surrounding = readonly [file: string, write: (name: string, value: string) => string | Uint8Array];

const camel = (name: string): string => name.toLowerCase().replace(/_(.)/g, (_, first: string) => first.toUpperCase());

/** Some surroundings name the vendor, and in the others only the token's form gives it away. */
const SURROUNDINGS: readonly Surrounding[] = [
  [".env", (name, value) => `NODE_ENV=production\n${name}=${value}\nPORT=8080\n`],
  ["deploy.sh", (name, value) => `#!/bin/sh\nset -e\nexport ${name}='${value}'\n./release\n`],
  ["settings.py", (name, value) => `import os\n\n${name} = os.environ.get("${name}", "${value}")\n`],
  ["client.js", (_, value) => `const client = new Client("${value}", { retries: 3 });\n`],
  ["config.json", (name, value) => `${JSON.stringify({ region: "eu", [camel(name)]: value }, null, 2)}\n`],
  [
    "workflow.yml",
    (name, value) => `jobs:\n  release:\n    runs-on: ubuntu-latest\n    env:\n      ${name}: ${value}\n`,
  ],
  ["Dockerfile", (name, value) => `FROM alpine:3.20\nENV ${name} ${value}\nCMD ["/app"]\n`],
  ["build.log", (name, value) => `2026-03-04T10:15:02Z \x1b[36m+ ${name}=${value} make publish\x1b[0m\n`],
  [
    "main.go",
    (name, value) => `package main\n\nfunc main() {\n\t${camel(name)} := "${value}"\n\trun(${camel(name)})\n}\n`,
  ],
  [
    "deployment.yaml",
    (name, value) => `containers:\n  - name: api\n    env:\n      - name: ${name}\n        value: "${value}"\n`,
  ],
  ["NOTES.md", (_, value) => `## Staging\n\nUse \`${value}\` until the new account is ready.\n`],
  [
    "App.config",
    (name, value) => `<appSettings>\r\n  <add key="${camel(name)}" value="${value}" />\r\n</appSettings>\r\n`,
  ],
  ["prod.tfvars", (name, value) => `replicas = 3\n${name.toLowerCase()} = "${value}"\n`],
  [
    "analysis.ipynb",
    (name, value) => JSON.stringify({ cells: [{ cell_type: "code", source: [`${name} = "${value}"\n`] }] }),
  ],
  ["bundle.min.js", (name, value) => `!function(e){var t={${camel(name)}:"${value}",v:2};e.init(t)}(window);`],
  ["profile.ps1", (name, value) => Buffer.from(`\ufeff$env:${name} = "${value}"\r\n`, "utf16le")],
  ["compose.yaml", (name, value) => `services:\n  web:\n    environment:\n      - ${name}=${value}\n`],
];

/** Returns one sample for each token. The seed decides which token is in which surrounding. */
export function tokenSamples(r: SampleValues): LeakSample[] {
  const shift = r.bytes(1).readUInt8();
  return Object.entries(tokens(r)).map(([name, value], index) => {
    const [file, write] = SURROUNDINGS[(index + shift) % SURROUNDINGS.length] as Surrounding;
    return { kind: name.toLowerCase().replaceAll("_", "-"), file, content: write(name, value) };
  });
}
