/** The credentials of services that the library of rules lacks. Most begin with a prefix that names their issuer. */
import { isRandom } from "../text/randomness.ts";
import { type Form, isFilledIn, matchAt, matching, RANK } from "./form.ts";

const ALPHANUMERIC = /[A-Za-z\d]{20,512}(?![\w-])/y;
const BASE64URL = /[\w-]{20,2048}/y;
const BASE64 = /[\w+/-]{40,2048}={0,2}/y;
const DOTTED = /[\w-][\w.-]{30,2048}/y;
const HEX = /[\da-f]{32,128}(?![\w-])/y;

/** Each row has a rule, the prefixes of its tokens, and the text that follows them. */
const PREFIXED: readonly (readonly [rule: string, prefixes: string, rest: RegExp])[] = [
  ["airtable", "pat", /[A-Za-z\d]{14}\.[\da-f]{64}/y],
  ["alibaba", "LTAI", /[A-Za-z\d]{12,20}(?![\w+/=-])/y],
  ["anthropic", "sk-ant-", BASE64URL],
  ["atlassian", "ATATT3 ATCTT3", BASE64],
  ["atlassian", "ATBB", /[A-Za-z\d]{32}(?![\w+/=-])/y],
  ["aws", "ABSKQmVkcm9ja", BASE64],
  ["brevo", "xkeysib- xsmtpsib-", BASE64URL],
  ["buildkite", "bkua_", HEX],
  ["circleci", "CCIPAT_ CCIPRJ_", BASE64URL],
  ["contentful", "CFPAT-", BASE64URL],
  ["digitalocean", "dop_v1_ doo_v1_ dor_v1_", HEX],
  ["discord", "discord.com/api/webhooks/ discordapp.com/api/webhooks/", /\d{17,20}\/[\w-]{60,80}/y],
  ["docker", "dckr_pat_ dckr_oat_ SWMTKN-1-", BASE64URL],
  ["doppler", "dp.pt. dp.st. dp.sa. dp.ct.", DOTTED],
  ["dropbox", "sl.", /(?:u\.)?[\w-]{130,2048}/y],
  ["dynatrace", "dt0c01. dt0s01.", /[A-Z\d]{24}\.[A-Za-z\d]{64}/y],
  ["fly", "fo1_ fm1r_ fm1a_ fm2_", BASE64],
  ["gcp", "ya29.", DOTTED],
  ["gcp", "1//0", /[\w-]{40,200}(?![\w+/=-])/y],
  ["gitlab", "glpat- gldt- glrt- glptt- glcbt- glft- glimt- glagent- gloas- glsoat- GR1348941", BASE64URL],
  ["heroku", "HRKU-", BASE64URL],
  ["hubspot", "pat-na1- pat-eu1-", BASE64URL],
  ["jfrog", "AKCp", /[A-Za-z\d]{69}(?![\w+/=-])/y],
  ["jfrog", "cmVmdGtuOjAx", BASE64],
  ["langsmith", "lsv2_pt_ lsv2_sk_", BASE64URL],
  ["mailgun", "key-", /[\da-f]{32}(?![\w-])/y],
  ["mapbox", "sk.eyJ", DOTTED],
  ["netlify", "nfp_ nfc_ nfo_", ALPHANUMERIC],
  ["new-relic", "NRAK- NRII- NRAA-", BASE64URL],
  ["nuget", "oy2", /[a-z\d]{43}(?![\w+/=-])/y],
  ["openai", "sk-proj- sk-svcacct- sk-admin-", BASE64URL],
  ["openrouter", "sk-or-v1-", HEX],
  ["perplexity", "pplx-", ALPHANUMERIC],
  ["pinecone", "pcsk_", BASE64URL],
  ["planetscale", "pscale_tkn_ pscale_pw_ pscale_oauth_", DOTTED],
  ["postman", "PMAK-", BASE64URL],
  ["pulumi", "pul-", HEX],
  ["pypi", "pypi-AgE", BASE64URL],
  ["render", "rnd_", ALPHANUMERIC],
  ["replicate", "r8_", /[A-Za-z\d]{37}(?![\w-])/y],
  ["rubygems", "rubygems_", HEX],
  ["sentry", "sntrys_ sntryu_", BASE64],
  ["shopify", "shpat_ shpca_ shppa_ shpss_", /[\da-fA-F]{32,64}(?![\w-])/y],
  ["slack", "xoxe- xoxs- xoxc- xoxd-", BASE64URL],
  ["slack", "hooks.slack.com/workflows/ hooks.slack.com/triggers/", /[\w/]{40,120}/y],
  ["sonar", "squ_ sqp_ sqa_", HEX],
  ["square", "sq0atp- sq0csp-", BASE64URL],
  ["stripe", "whsec_", /[A-Za-z\d+/]{24,128}/y],
  ["supabase", "sbp_ sb_secret_", BASE64URL],
  ["teams", "webhook.office.com/webhookb2/", /[\w@-]{73}\/IncomingWebhook\/[\w/-]{32,200}/y],
  ["terraform", "atlasv1.", BASE64URL],
  ["xai", "xai-", /[A-Za-z\d]{60,100}(?![\w-])/y],
];

const TWILIO_KEYWORDS = Array.from("0123456789abcdef", (digit) => `SK${digit}`);
/** These have their mark in the middle or at the end. */
const MARKED: readonly Form[] = [
  matching("azure", ["JQQJ9"], /\b[A-Za-z\d]{52}JQQJ9[A-Za-z\d]{27}\b/g),
  matching("gcp", [":APA91b"], /:APA91b[\w-]{130,200}/g),
  matching(
    "mailchimp",
    ["-us1", "-us2", "-us3", "-us4", "-us5", "-us6", "-us7", "-us8", "-us9"],
    /\b[\da-f]{32}-us\d{1,2}\b/g,
  ),
  matching("telegram", [":AA"], /(?<!\d)\d{8,10}:AA[\w-]{33}(?![\w-])/g),
  matching("twilio", TWILIO_KEYWORDS, /\bSK[\da-f]{32}\b/g),
];

const JWT = /eyJ[\w-]{10,2048}\.(eyJ[\w-]{10,8192})\.[\w-]{40,2048}/y;

export const VENDOR_FORMS: readonly Form[] = [
  matching("gcp", ["AIza"], /\bAIza[\w-]{35}(?![\w-])/g),
  matching("gcp", ["GOCSPX-"], /\bGOCSPX-[\w-]{28}(?![\w-])/g),
  matching("azure", ["AccountKey="], /AccountKey=[A-Za-z\d+/]{86}==/g),
  matching("azure", ["7Q~", "8Q~"], /(?<![\w~.-])[\w~.]{3}[78]Q~[\w~.-]{31,34}(?![\w~.-])/g),
  ...[...PREFIXED.map(prefixed), ...MARKED].map((form) => ({ ...form, rank: RANK.vendor })),
  {
    rule: "jwt",
    rank: RANK.container,
    keywords: ["eyJ"],
    *find(text, offsets) {
      for (const offset of offsets) {
        const [token, claims] = /[\w.-]/.test(text.charAt(offset - 1)) ? [] : (matchAt(JWT, text, offset) ?? []);
        if (token === undefined || claims === undefined || !isFilledIn(token)) continue;
        // Manuals of libraries show tokens with these claims.
        if (!/John Doe|urn:example|is_root/.test(Buffer.from(claims, "base64").toString())) yield [offset, token];
      }
    },
  },
];

function prefixed([rule, prefixes, rest]: (typeof PREFIXED)[number]): Form {
  const keywords = prefixes.split(" ");
  return {
    rule,
    keywords,
    *find(text, offsets) {
      for (const offset of offsets) {
        const prefix = /\w/.test(text.charAt(offset - 1))
          ? undefined
          : keywords.find((each) => text.startsWith(each, offset));
        const [tail] = (prefix && matchAt(rest, text, offset + prefix.length)) || [];
        if (tail !== undefined && isRandom(tail) && isFilledIn(tail)) yield [offset, prefix + tail];
      }
    },
  };
}
