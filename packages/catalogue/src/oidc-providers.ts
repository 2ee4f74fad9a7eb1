/** The settings of an OIDC login that work at each well-known provider. The console and the guide both show them. */

export interface OidcProvider {
  readonly title: string;
  /** What an administrator does at the provider, as plain text. */
  readonly steps: readonly string[];
  /** An example of the issuer's URL. */
  readonly issuer: string;
  readonly userClaim: string;
  /** A readable name that people cannot set themselves. */
  readonly nameClaim: string;
  readonly scopes: string;
  /** It is absent if the provider's tokens have no groups. `naming` says how they name one. */
  readonly groups?: { readonly claim: string; readonly naming: string };
  /** The claim that must be bound to the company's domain, because strangers have accounts at the same issuer. */
  readonly domainClaim?: string;
  readonly providerConfig?: Readonly<Record<string, string>>;
}

/** The end of each recipe. An administrator's own login can pass where that of a colleague fails. */
export const OIDC_TRIAL = "Finally, let someone log in who is no administrator at the provider.";

export const OIDC_PROVIDERS: Readonly<Record<string, OidcProvider>> = {
  entra: {
    title: "Microsoft Entra ID",
    steps: [
      "Under App registrations, register an application for your tenant alone, with redirect URIs of the platform Web.",
      "Under Certificates & secrets, create a client secret. Copy its value, not its ID.",
      "Under Token configuration, add a groups claim with the security groups.",
      "Under Enterprise applications, require an assignment, and assign people. Otherwise the whole tenant can log in, guests included.",
      "Under API permissions of the registration, keep the delegated permission User.Read of Microsoft Graph. If someone has more than 200 groups, add GroupMember.Read.All, with which the node fetches them.",
      "On the same page, grant admin consent for your tenant. With a required assignment, people cannot consent themselves.",
    ],
    issuer: "https://login.microsoftonline.com/TENANT_ID/v2.0",
    // Unlike `sub`, this ID stays the same if the application is registered again.
    userClaim: "oid",
    nameClaim: "preferred_username",
    scopes: "profile,https://graph.microsoft.com/.default",
    groups: { claim: "groups", naming: "A group is named by its object ID." },
    providerConfig: { provider: "azure" },
  },
  google: {
    title: "Google",
    steps: [
      "In a project of your organization, configure the OAuth consent screen for the audience Internal.",
      "Create an OAuth client of the type Web application, with the redirect URIs.",
    ],
    issuer: "https://accounts.google.com",
    userClaim: "sub",
    nameClaim: "email",
    scopes: "email",
    domainClaim: "hd",
  },
  okta: {
    title: "Okta",
    steps: [
      "Create an app integration with OIDC, of the type Web Application, with the redirect URIs. Assign people to it.",
      "On its tab Sign On, give the ID token a groups claim filter: the name groups, Matches regex, and the value .* for Okta's own groups.",
      'That filter leaves out groups from Active Directory. For those, use an expression in its place, such as Groups.startsWith("active_directory", "PREFIX", 100).',
      "Use your organization's URL as the issuer. One that ends in /oauth2/default has no scope groups, and ignores that filter.",
    ],
    issuer: "https://example.okta.com",
    userClaim: "sub",
    nameClaim: "preferred_username",
    scopes: "profile,groups",
    groups: { claim: "groups", naming: "A group has the same name as in Okta." },
  },
  keycloak: {
    title: "Keycloak",
    steps: [
      "Create an OpenID Connect client with client authentication and the redirect URIs. Its tab Credentials has the secret.",
      "In the client's dedicated scope, add a mapper of the type Group Membership, with the token claim name groups.",
    ],
    issuer: "https://keycloak.example.com/realms/REALM",
    userClaim: "sub",
    nameClaim: "preferred_username",
    scopes: "profile",
    groups: { claim: "groups", naming: "A group is named by its full path, such as /admins." },
  },
};
