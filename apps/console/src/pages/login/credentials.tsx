import { type ReactNode, useState } from "react";
import { BASE, goTo, inNamespace, useNamespace, useParameter } from "../../api/location.ts";
import { useMounts } from "../../api/node.ts";
import { useOnce } from "../../api/queries.ts";
import { hasStatus } from "../../api/request.ts";
import { SubmitButton } from "../../components/button.tsx";
import { Form, inputsOf, Segments, TextField } from "../../components/form.tsx";
import { Failure } from "../../components/states.tsx";
import { hasDrafts } from "../../session/drafts.ts";
import { begin } from "../../session/lifetime.ts";
import { type LoginWay, sessions } from "../../session/store.ts";
import { type Auth, logInWithPassword, startOidc, type Wrapping, wrappingOf } from "./methods.ts";

const METHODS = { token: "Token", userpass: "Password", ldap: "LDAP", oidc: "OIDC" };
type Method = keyof typeof METHODS;

const isMethod = (name: string | undefined): name is Method => Object.hasOwn(METHODS, name ?? "");

interface CredentialsProps {
  readonly accept: (auth: Auth, way: LoginWay) => Promise<void>;
  readonly onWrapping: (wrapping: Wrapping) => void;
}

/** The first step of a login. It starts with the method of the parameter `with`, the last one, or the first public one. */
export function Credentials({ accept, onWrapping }: CredentialsProps): ReactNode {
  const listed = useMounts().data?.logins ?? [];
  const [chosen, setChosen] = useState<string>(useParameter("with") || (sessions.lastWay?.method ?? ""));
  const method = [chosen, ...listed.map(({ type }) => type)].find(isMethod) ?? "token";
  const [typed, setTyped] = useState({ secret: "", username: "", role: "", mount: "", namespace: useNamespace() });
  const input = inputsOf(typed, setTyped);
  const lastMount = sessions.lastWay?.method === method ? sessions.lastWay.mount : undefined;
  const listedMount = listed.find(({ type }) => type === method)?.path.slice("auth/".length, -1);
  const usualMount = lastMount ?? listedMount ?? method;

  const login = useOnce({
    mutationFn: async () => {
      const query = new URLSearchParams(location.search);
      query.set("namespace", typed.namespace.trim());
      goTo(`${location.pathname.slice(BASE.length)}?${query}`, { replace: true });
      const mount = typed.mount.split("/").filter(Boolean).join("/") || usualMount;
      if (method === "token") await logInWithToken(typed.secret.trim(), onWrapping);
      else if (method !== "oidc")
        await accept(await logInWithPassword({ ...typed, mount, password: typed.secret }), { method, mount });
      // Leaving the page would lose the drafts. The other tab passes its login to this one.
      else if (hasDrafts()) window.open(inNamespace(`${BASE}/login?with=oidc`), "_blank", "noopener");
      else await startOidc(mount, typed.role);
    },
  });
  const choose = (next: Method): void => {
    setChosen(next);
    setTyped({ ...typed, secret: "", mount: "" });
    login.reset();
  };

  return (
    <Form onSubmit={login.mutate}>
      <Segments label="Method" value={method} options={METHODS} onChange={choose} />
      {method === "token" && <TextField label="Token" type="password" required {...input("secret")} />}
      {(method === "userpass" || method === "ldap") && (
        <>
          <TextField label="Username" autoComplete="username" required {...input("username")} />
          <TextField label="Password" type="password" autoComplete="current-password" required {...input("secret")} />
        </>
      )}
      {method === "oidc" && <TextField label="Role" hint="Leave it empty for the default role." {...input("role")} />}
      <details className="more">
        <summary>{typed.namespace === "" ? "More options" : `In the namespace ${typed.namespace}`}</summary>
        <div className="stack">
          <TextField label="Namespace" placeholder="root" {...input("namespace")} />
          {method !== "token" && <TextField label="Mount path" placeholder={usualMount} {...input("mount")} />}
        </div>
      </details>
      <Failure error={login.error} />
      <SubmitButton busy={login.isPending}>{method === "oidc" ? "Continue to your provider" : "Log in"}</SubmitButton>
    </Form>
  );
}

async function logInWithToken(token: string, onWrapping: CredentialsProps["onWrapping"]): Promise<void> {
  const invalid = new Error("This token is not valid here. It may be mistyped, expired or of another namespace.");
  if (!/^[!-~]+$/.test(token)) throw invalid;
  const wrapping = await wrappingOf(token);
  if (wrapping !== undefined) return onWrapping(wrapping);
  await begin(token, undefined, { method: "token", mount: "" }).catch((error: unknown) => {
    throw hasStatus(error, 403) ? invalid : error;
  });
}
