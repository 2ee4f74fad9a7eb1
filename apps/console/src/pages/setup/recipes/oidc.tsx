/** A login at an OpenID Connect provider, and the policies of its groups. */
import { OIDC_PROVIDERS, OIDC_TRIAL, type OidcProvider } from "@strongroom/catalogue";
import { ExternalLink } from "lucide-react";
import { currentNamespace } from "../../../api/location.ts";
import { Value } from "../../../components/copy.tsx";
import { Notice } from "../../../components/states.tsx";
import { finishOidc, oidcAddress, redirectUriOf } from "../../login/methods.ts";
import { groupQuestions, groupSteps, groupsOf, loginOutcome } from "../groups.tsx";
import { MOUNT_QUESTION, mountName, mountStep } from "../mount-step.ts";
import { awaitAnswer } from "../oidc-answer.ts";
import { type Answers, caQuestion, MORE, NAME, type Recipe, shell } from "../recipe.ts";

type Name = keyof typeof EMPTY | "mount";

const EMPTY = {
  provider: "other",
  url: "",
  id: "",
  secret: "",
  domain: "",
  scopes: "groups",
  groupsClaim: "groups",
  userClaim: "sub",
  nameClaim: "email",
  ca: "",
};
const TITLES = Object.fromEntries(Object.entries(OIDC_PROVIDERS).map(([name, { title }]) => [name, title]));
/** Where `strongroom login` listens. */
const COMMAND_CALLBACK = "http://localhost:8250/oidc/callback";
const WITHOUT_GROUP = "Without a group, people get only the default policy.";

export const oidc = {
  lead: "Lets everyone whom your provider admits to this client log in. Their groups give them policies.",
  initial: ({ mount }) => ({ ...EMPTY, mount: mountName(mount) }),
  preface: ({ mount, provider }: Answers<Name>) => (
    <Notice>
      <p>First register a client at your provider, with these redirect URIs for the console and the command:</p>
      <Value name="the console's redirect URI" text={redirectUriOf(mount)} />
      <Value name="the command's redirect URI" text={COMMAND_CALLBACK} />
      {OIDC_PROVIDERS[provider]?.steps.map((step) => (
        <p key={step}>{step}</p>
      ))}
      <p>Then fill in this form. {OIDC_TRIAL}</p>
    </Notice>
  ),
  questions(answers: Answers<Name>, situation) {
    const { issuer, groups, domainClaim } = providerOf(answers);
    const isOther = answers.provider === "other";
    const asksForGroups = isOther && groupsOf(answers).length > 0;
    return [
      { name: "provider", label: "Provider", options: { ...TITLES, other: "Another provider" } },
      { name: "url", label: "Issuer URL", placeholder: issuer },
      { name: "id", label: "Client ID" },
      { name: "secret", label: "Client secret", kind: "secret" },
      domainClaim !== undefined && {
        name: "domain",
        label: "Domain",
        hint: "Only accounts of this domain can log in. The provider sends no groups, so add people to groups here.",
        placeholder: "example.com",
        format: NAME,
      },
      ...(groups ? groupQuestions(answers, situation, `${groups.naming} ${WITHOUT_GROUP}`) : []),
      asksForGroups && {
        name: "scopes",
        label: "Scopes",
        hint: "Between commas. Clear this if your provider sends the groups without a scope.",
        isOptional: true,
      },
      asksForGroups && { name: "groupsClaim", label: "Claim with the groups", isFolded: true },
      isOther && {
        name: "userClaim",
        label: "Claim that identifies the person",
        hint: "It must be unique, and people must not be able to change it.",
        isFolded: true,
      },
      isOther && {
        name: "nameClaim",
        label: "Claim with a readable name",
        hint: "Lists show this name, so people must not be able to set it themselves.",
        ...MORE,
      },
      caQuestion("provider"),
      MOUNT_QUESTION,
    ];
  },
  steps(answers: Answers<Name>) {
    const mount = `auth/${answers.mount}`;
    const { userClaim, nameClaim, scopes, groups, domainClaim, providerConfig } = providerOf(answers);
    return [
      mountStep(mount, "oidc", { listing_visibility: "unauth" }),
      {
        title: "Contact the provider, and store the client",
        path: `${mount}/config`,
        body: {
          oidc_discovery_url: answers.url,
          oidc_discovery_ca_pem: answers.ca,
          oidc_client_id: answers.id,
          default_role: "default",
          ...(providerConfig && { provider_config: providerConfig }),
        },
        secrets: { oidc_client_secret: answers.secret },
      },
      {
        title: "Create the role default",
        path: `${mount}/role/default`,
        body: {
          user_claim: userClaim,
          name_claim: nameClaim,
          oidc_scopes: scopes,
          allowed_redirect_uris: `${redirectUriOf(answers.mount)},${COMMAND_CALLBACK}`,
          ...(groups && groupsOf(answers).length > 0 && { groups_claim: groups.claim }),
          ...(domainClaim && { bound_claims: { [domainClaim]: answers.domain } }),
        },
      },
      ...(groups ? groupSteps(answers) : []),
    ];
  },
  test: (answers: Answers<Name>) => ({
    title: "log in at the provider",
    commands: [shell("login", "-no-store", "-field=policies", "-method=oidc", `-path=${answers.mount}`)],
    async run({ signal, show }) {
      const { address, nonce } = await oidcAddress(answers.mount, "");
      show(
        <Notice>
          <p>Now log in at your provider, in a new tab. Your login in this console stays as it is.</p>
          <div>
            <a className="button primary" href={address} target="_blank" rel="noreferrer">
              <ExternalLink />
              Log in for the test
            </a>
          </div>
        </Notice>,
      );
      const login = { mount: answers.mount, namespace: currentNamespace(), nonce };
      const auth = await finishOidc(login, await awaitAnswer(address, signal));
      // Groups may be left over from a provider that was chosen before.
      const given = providerOf(answers).groups ? answers : { mount: answers.mount };
      return loginOutcome(auth, given, "Check their names, and that the provider sends them.");
    },
  }),
} satisfies Recipe as Recipe;

/** Returns the recipe of the chosen provider. For another provider, the answers are the recipe. */
function providerOf(answers: Answers<Name>): Omit<OidcProvider, "steps" | "title"> {
  const { provider, userClaim, nameClaim, groupsClaim } = answers;
  const nameScope = nameClaim === "email" ? "email" : nameClaim && "profile";
  const other = {
    issuer: "https://id.example.com",
    userClaim,
    nameClaim,
    scopes: [nameScope, groupsOf(answers).length > 0 && answers.scopes].filter(Boolean).join(","),
    groups: { claim: groupsClaim, naming: "A group has the name that the provider sends." },
  };
  return OIDC_PROVIDERS[provider] ?? other;
}
