/** A login at an OpenID Connect provider, and the policies of its groups. */
import { ExternalLink } from "lucide-react";
import { currentNamespace } from "../../../api/location.ts";
import { Value } from "../../../components/copy.tsx";
import { Notice } from "../../../components/states.tsx";
import { finishOidc, oidcAddress, redirectUriOf } from "../../login/methods.ts";
import { groupQuestions, groupSteps, groupsOf, loginOutcome } from "../groups.tsx";
import { MOUNT_QUESTION, mountName, mountStep } from "../mount-step.ts";
import { awaitAnswer } from "../oidc-answer.ts";
import { type Answers, caQuestion, type Recipe, shell } from "../recipe.ts";

type Name = keyof typeof EMPTY | "mount";

const EMPTY = { url: "", id: "", secret: "", scopes: "groups", groupsClaim: "groups", userClaim: "sub", ca: "" };
/** Where `strongroom login` listens. */
const COMMAND_CALLBACK = "http://localhost:8250/oidc/callback";

export const oidc = {
  lead: "Lets everyone whom your provider admits to this client log in. Their groups give them policies.",
  initial: ({ mount }) => ({ ...EMPTY, mount: mountName(mount) }),
  preface: ({ mount }: Answers<Name>) => (
    <Notice>
      <p>First register a client at your provider, with these redirect URIs for the console and the command:</p>
      <Value name="the console's redirect URI" text={redirectUriOf(mount)} />
      <Value name="the command's redirect URI" text={COMMAND_CALLBACK} />
    </Notice>
  ),
  questions(answers: Answers<Name>, situation) {
    const hasGroups = groupsOf(answers).length > 0;
    return [
      { name: "url", label: "Issuer URL", placeholder: "https://id.example.com" },
      { name: "id", label: "Client ID" },
      { name: "secret", label: "Client secret", kind: "secret" },
      ...groupQuestions(
        answers,
        situation,
        "As the provider names it. Without a group, people get only the default policy.",
      ),
      hasGroups && {
        name: "scopes",
        label: "Scopes",
        hint: "Between commas. Clear this if your provider sends the groups without a scope, as Entra ID does.",
        isOptional: true,
      },
      hasGroups && { name: "groupsClaim", label: "Claim with the groups", isFolded: true },
      {
        name: "userClaim",
        label: "Claim that names the person",
        hint: "It must be unique, and people must not be able to change it.",
        isFolded: true,
      },
      caQuestion("provider"),
      MOUNT_QUESTION,
    ];
  },
  steps(answers: Answers<Name>) {
    const mount = `auth/${answers.mount}`;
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
        },
        secrets: { oidc_client_secret: answers.secret },
      },
      {
        title: "Create the role default",
        path: `${mount}/role/default`,
        body: {
          user_claim: answers.userClaim,
          allowed_redirect_uris: `${redirectUriOf(answers.mount)},${COMMAND_CALLBACK}`,
          ...(groupsOf(answers).length > 0 && { groups_claim: answers.groupsClaim, oidc_scopes: answers.scopes }),
        },
      },
      ...groupSteps(answers),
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
      return loginOutcome(auth, answers, "Check their names, the scopes and the claim with the groups.");
    },
  }),
} satisfies Recipe as Recipe;
