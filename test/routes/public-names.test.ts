/** Approvers see every parameter that is not a secret, so each new text field must be known as one or the other. */
import type { FieldSchemas } from "@strongroom/logical";
import { isPublicName } from "@strongroom/system/testing";
import { expect, it, onTestFinished } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { capturesOf, MOUNT_PATHS, RouteTable } from "./route-table.ts";

function textFields(fields: FieldSchemas = {}): readonly string[] {
  return Object.entries(fields).flatMap(([name, { type, members, isBatch }]) =>
    /^(?:int|bool|.*duration)$/.test(type) || isBatch ? [] : [name, ...textFields(members)],
  );
}

it("hides only secrets from approvers: a new public field belongs in public-names.ts", async () => {
  onTestFinished(cutOffNetwork());
  const table = await RouteTable.open("sys/");
  onTestFinished(() => table.close());
  const names = MOUNT_PATHS.flatMap((mount) => table.routes(mount)).flatMap((route) =>
    textFields(route.definition.fields).filter((name) => !capturesOf(route).includes(name)),
  );
  expect([...new Set(names)].filter((name) => !isPublicName(name)).sort()).toMatchInlineSnapshot(`
    [
      "access_key",
      "api_token",
      "authorization",
      "aws_secret_access_key",
      "aws_session_token",
      "backup",
      "bindpass",
      "ciphertext",
      "client_nonce",
      "client_secret",
      "client_tls_key",
      "code",
      "code_verifier",
      "content",
      "context",
      "credentials",
      "data",
      "encoded_token",
      "hash",
      "hmac",
      "iam_request_body",
      "iam_request_headers",
      "input",
      "inputs",
      "integration_key",
      "jwt",
      "key",
      "keys",
      "keytab",
      "mac",
      "mfa_code",
      "mfa_payload",
      "nonce",
      "oidc_client_secret",
      "otp",
      "parameters",
      "password",
      "password_hash",
      "pem_bundle",
      "pem_json",
      "pem_keys",
      "plaintext",
      "private_key",
      "request",
      "role_id",
      "seal",
      "secret",
      "secret_id",
      "secret_key",
      "secrets",
      "service_account_jwt",
      "settings_file_base64",
      "signature",
      "state",
      "tls_certificate_key",
      "token",
      "token_reviewer_jwt",
      "totp",
      "unlock_key",
      "value",
      "values",
      "webhook_secret",
      "writes",
    ]
  `);
});
