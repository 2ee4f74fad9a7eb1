/** IAM and STS as moto answers them, for a whole test file. */
import {
  type AwsConnection,
  DEFAULT_CONNECTION,
  type Iam,
  keysOf,
  type Sts,
  withIam,
  withSts,
} from "@strongroom/cloud/aws";
import { Service } from "@strongroom/network/testing";

export type Keys = Pick<AwsConnection, "accessKey" | "secretKey" | "sessionToken">;

/** The start of the ARNs in moto's default account. */
export const ACCOUNT = "arn:aws:iam::123456789012";

const ANY_KEYS: Keys = { accessKey: "test", secretKey: "test" };
const CALL_LIMIT_MS = 55_000;

export function policyAllowing(action: string): string {
  return JSON.stringify({ Version: "2012-10-17", Statement: [{ Effect: "Allow", Action: action, Resource: "*" }] });
}

export class Moto extends Service {
  constructor() {
    // moto loads a service at its first call, which takes seconds.
    super("moto", (port) =>
      withIam(connectionTo(port, ANY_KEYS), AbortSignal.timeout(CALL_LIMIT_MS), (iam) => iam.listUsers()),
    );
  }

  /** The fields of a mount's configuration. */
  fields({ accessKey, secretKey }: Keys, port: number = this.port): object {
    const endpoint = `http://127.0.0.1:${port}`;
    return { access_key: accessKey, secret_key: secretKey, iam_endpoint: endpoint, sts_endpoint: endpoint };
  }

  iam<T>(use: (iam: Iam) => Promise<T>, keys: Keys = ANY_KEYS): Promise<T> {
    return withIam(connectionTo(this.port, keys), AbortSignal.timeout(CALL_LIMIT_MS), use);
  }

  sts<T>(use: (sts: Sts) => Promise<T>, keys: Keys = ANY_KEYS): Promise<T> {
    return withSts(connectionTo(this.port, keys), AbortSignal.timeout(CALL_LIMIT_MS), use);
  }

  /** Calls Secrets Manager in eu-west-1. moto takes the service and the region from the header, and checks no signature by default. */
  async secretsManager(action: string, request: object): Promise<Record<string, unknown>> {
    const authorization =
      "AWS4-HMAC-SHA256 Credential=test/20300101/eu-west-1/secretsmanager/aws4_request, SignedHeaders=host, Signature=0";
    const headers = {
      authorization,
      "content-type": "application/x-amz-json-1.1",
      "x-amz-target": `secretsmanager.${action}`,
    };
    const response = await fetch(`http://127.0.0.1:${this.port}/`, {
      method: "POST",
      headers,
      body: JSON.stringify(request),
    });
    return (await response.json()) as Record<string, unknown>;
  }

  /** Creates a user with all permissions. */
  createUser(UserName: string): Promise<Keys> {
    return this.iam(async (iam) => {
      await iam.createUser({ UserName });
      await iam.putUserPolicy({ UserName, PolicyName: "all", PolicyDocument: policyAllowing("*") });
      return keysOf((await iam.createAccessKey({ UserName })).AccessKey);
    });
  }

  /** While `body` runs, moto verifies signatures and policies. */
  async strictly(body: () => Promise<void>): Promise<void> {
    const verifyAfter = (calls: string) =>
      fetch(`http://127.0.0.1:${this.port}/moto-api/reset-auth`, { method: "POST", body: calls });
    await verifyAfter("0");
    try {
      await body();
    } finally {
      await verifyAfter("inf");
    }
  }
}

function connectionTo(port: number, keys: Keys): AwsConnection {
  const endpoint = `http://127.0.0.1:${port}`;
  return { ...DEFAULT_CONNECTION, ...keys, iamEndpoint: endpoint, stsEndpoint: endpoint };
}
