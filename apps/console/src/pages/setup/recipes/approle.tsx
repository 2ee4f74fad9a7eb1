/** A role with which an application logs in. */
import { encodePath, queryString } from "../../../api/paths.ts";
import { read, write } from "../../../api/request.ts";
import { LinkButton } from "../../../components/button.tsx";
import { Value } from "../../../components/copy.tsx";
import { Facts } from "../../../components/layout.tsx";
import { authOf } from "../../login/methods.ts";
import { discard } from "../groups.tsx";
import { MOUNT_QUESTION, mountName, mountStep } from "../mount-step.ts";
import { NAME, type Recipe, shell } from "../recipe.ts";

export const approle: Recipe<"name" | "policies" | "secretTtl" | "tokenTtl" | "mount"> = {
  lead: "An application logs in with the role's ID and a secret ID, and gets a token with the role's policies.",
  initial: ({ mount }) => ({ name: "", policies: "", secretTtl: "720h", tokenTtl: "1h", mount: mountName(mount) }),
  questions: () => [
    { name: "name", label: "Name of the application", placeholder: "shop", format: NAME },
    { name: "policies", label: "Policies", kind: "policies" },
    {
      name: "secretTtl",
      label: "A secret ID lasts",
      options: { "10m": "10 minutes", "24h": "1 day", "720h": "30 days", "0s": "Until it is destroyed" },
    },
    { name: "tokenTtl", label: "A token lasts", hint: "The application can renew it.", isFolded: true },
    MOUNT_QUESTION,
  ],
  steps: ({ name, policies, secretTtl, tokenTtl, mount }) => [
    mountStep(`auth/${mount}`, "approle"),
    {
      title: `Create the role ${name}`,
      path: `auth/${mount}/role/${name}`,
      body: { token_policies: policies, token_ttl: tokenTtl, secret_id_ttl: secretTtl },
    },
  ],
  test({ name, mount }) {
    const [role, path] = [`auth/${mount}/role/${name}`, `auth/${mount}/login`];
    const secretId = shell("write", "-field=secret_id", `${role}/secret-id`, "num_uses=1");
    const roleId = shell("read", "-field=role_id", `${role}/role-id`);
    return {
      title: "log in with a secret ID that works once",
      commands: [`${secretId} | ${shell("write", "-field=policies", path, "secret_id=-")} role_id="$(${roleId})"`],
      async run() {
        const { role_id } = await read<{ role_id: string }>(`${role}/role-id`);
        const { secret_id } = await write<{ secret_id: string }>(`${role}/secret-id`, { num_uses: 1 });
        const auth = await authOf(path, { role_id, secret_id });
        await discard(auth);
        const query = queryString({ run: "update role/{role_name}/secret-id", name });
        const content = (
          <>
            <Facts
              facts={{ "Role ID": <Value name="the role ID" text={role_id} />, Policies: auth.policies?.join(", ") }}
            />
            <p>The test has used up its secret ID. Create one for the application when you deploy it.</p>
            <div className="row">
              <LinkButton href={`/logins/${encodePath(mount)}/${query}`} text="Create a secret ID" />
            </div>
          </>
        );
        return { summary: "The login works.", content };
      },
    };
  },
};
