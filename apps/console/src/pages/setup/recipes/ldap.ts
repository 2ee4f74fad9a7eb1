/** A login with the passwords of a directory, and the policies of its groups. */
import { authOf } from "../../login/methods.ts";
import { isEmpty } from "../emptiness.ts";
import { groupQuestions, groupSteps, loginOutcome } from "../groups.tsx";
import { MOUNT_QUESTION, mountName, mountStep } from "../mount-step.ts";
import { type Answers, caQuestion, MORE, type Recipe, shell } from "../recipe.ts";

type Name = keyof typeof EMPTY | "mount";

const EMPTY = {
  kind: "openldap",
  url: "",
  base: "",
  binddn: "",
  bindpass: "",
  username: "",
  password: "",
  starttls: "false",
  groupdn: "",
  ca: "",
};

export const ldap = {
  lead: "Lets everyone below the search base log in with their password. Their groups give them policies.",
  initial: ({ mount }) => ({ ...EMPTY, mount: mountName(mount) }),
  questions: (answers: Answers<Name>, situation) => [
    { name: "kind", label: "Directory", options: { openldap: "OpenLDAP or similar", ad: "Active Directory" } },
    {
      name: "url",
      label: "Address",
      placeholder: "ldaps://ldap.example.org",
      format: { pattern: "ldaps?://[^@]+", title: "An address that begins with ldaps:// or ldap://" },
      ...(isPlain(answers) && {
        hint: "Passwords travel as plain text. Use ldaps://, or StartTLS under More options.",
      }),
    },
    { name: "base", label: "Search base", placeholder: "dc=example,dc=org" },
    { name: "binddn", label: "Search account", placeholder: "cn=search,dc=example,dc=org" },
    { name: "bindpass", label: "Password of the search account", kind: "secret" },
    ...groupQuestions(
      answers,
      situation,
      "The cn of a group in the directory. Without a group, people get only the default policy.",
    ),
    { name: "username", label: "User for the test", hint: "The test logs in as this user, and then out again." },
    { name: "password", label: "Password of that user", kind: "secret" },
    { name: "groupdn", label: "Search base of groups", placeholder: answers.base, ...MORE },
    { name: "starttls", label: "StartTLS for ldap://", options: { false: "No", true: "Yes" }, isFolded: true },
    caQuestion("directory"),
    MOUNT_QUESTION,
  ],
  steps(answers: Answers<Name>) {
    const { url, base, binddn, bindpass } = answers;
    const mount = `auth/${answers.mount}`;
    return [
      mountStep(mount, "ldap", { listing_visibility: "unauth" }),
      {
        title: "Store the directory's settings",
        path: `${mount}/config`,
        body: {
          url,
          ...(answers.starttls === "true" && { starttls: true }),
          certificate: answers.ca,
          binddn,
          userdn: base,
          userattr: answers.kind === "ad" ? "sAMAccountName" : "uid",
          groupdn: answers.groupdn || base,
        },
        secrets: { bindpass },
        find: async () =>
          (await isEmpty("ldap", `${mount}/`))
            ? "absent"
            : { taken: `The mount ${mount}/ has a directory already. Choose another mount path under More options.` },
      },
      ...groupSteps(answers),
    ];
  },
  test(answers: Answers<Name>) {
    const { mount, username, password } = answers;
    const path = `auth/${mount}/login/${username}`;
    return {
      title: `log in as ${username || "the user"}`,
      commands: [shell("write", "-field=policies", path, "-ask=password")],
      async run() {
        const auth = await authOf(path, { password });
        return loginOutcome(auth, answers, "Check their names, and the search base of groups.");
      },
    };
  },
} satisfies Recipe as Recipe;

function isPlain({ url, starttls }: Answers<Name>): boolean {
  return url.includes("ldap://") && starttls === "false";
}
