/** The part of AWS's IAM that leased users need. Like the real one, it accepts a new key only after some time. */
import { startApi, type TestRequest, type TestResponse } from "@strongroom/cloud/testing";
import { policyAllowing } from "@strongroom/secrets/testing";
import type { World } from "./world.ts";

export interface SlowIam {
  /** The fields of the engine's `config/root`. */
  readonly fields: object;
  /** The names of all users that were ever created, and of those that exist. */
  readonly created: readonly string[];
  readonly users: ReadonlySet<string>;
  close(): Promise<void>;
}

export async function startSlowIam(acceptsAfterMs: number): Promise<SlowIam> {
  const created: string[] = [];
  const users = new Set<string>();
  const acceptedAtMs = new Map([["ROOT", 0]]);
  const answer = ({ headers, body }: TestRequest): TestResponse => {
    const form = new URLSearchParams(body);
    const [action, user] = [form.get("Action"), form.get("UserName") ?? ""];
    const signer = /Credential=(\w+)/.exec(headers.authorization ?? "")?.[1] ?? "";
    if (!(performance.now() >= Number(acceptedAtMs.get(signer)))) {
      return { status: 403, text: "<ErrorResponse><Error><Code>InvalidClientTokenId</Code></Error></ErrorResponse>" };
    }
    let result = "";
    if (action === "CreateUser") {
      created.push(user);
      users.add(user);
    } else if (action === "DeleteUser") users.delete(user);
    else if (action === "CreateAccessKey") {
      const id = `AKIA${acceptedAtMs.size}`;
      acceptedAtMs.set(id, performance.now() + acceptsAfterMs);
      result = `<AccessKey><AccessKeyId>${id}</AccessKeyId><SecretAccessKey>secret</SecretAccessKey></AccessKey>`;
    }
    return { status: 200, text: `<${action}Response><${action}Result>${result}</${action}Result></${action}Response>` };
  };
  const { url, close } = await startApi(answer);
  const fields = { access_key: "ROOT", secret_key: "secret", iam_endpoint: url, sts_endpoint: url };
  return { fields, created, users, close };
}

/** Mounts the engine with a role for each client. Returns a function that finds the roles in the names of users. */
export async function mountAws(
  world: World,
  mount: string,
  roles: readonly string[],
  iam: SlowIam,
): Promise<(users: Iterable<string>) => string[]> {
  await world.write(`sys/mounts/${mount}`, { type: "aws" });
  await world.write(`${mount}/config/root`, iam.fields);
  for (const role of roles) {
    await world.write(`${mount}/roles/${role}`, { credential_type: "iam_user", policy_document: policyAllowing("*") });
  }
  return (users) => [...users].map((user) => roles.find((role) => user.includes(`-${role}-`)) ?? user).sort();
}
