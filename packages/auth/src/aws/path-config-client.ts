/** `config/client`: the addresses of AWS, the credentials for look-ups in IAM, and the rules for signed requests. */
import {
  AWS_FEDERATION_FIELDS,
  CONNECTION_FIELDS,
  changedConnection,
  connectionBody,
  connectionWarnings,
} from "@strongroom/cloud/engines";
import {
  definePath,
  type FieldSchemas,
  type OperationDefinition,
  type PathDefinition,
  publicAddress,
} from "@strongroom/logical";
import { CLIENT, DEFAULT_CLIENT } from "./client-row.ts";

const FIELDS = {
  ...CONNECTION_FIELDS,
  endpoint: {
    type: "string",
    secret: publicAddress,
    lacking: "no-effect",
    description: "EC2 is never called.",
  },
  iam_server_id_header_value: {
    type: "string",
    description: "The value of X-Vault-AWS-IAM-Server-ID that clients must sign.",
  },
  allowed_sts_header_values: { type: "comma-string-slice", description: "Further headers that clients may sign." },
  use_sts_region_from_client: {
    type: "bool",
    description: "Without sts_endpoint, ask STS in the region that the client has signed for.",
  },
  ...AWS_FEDERATION_FIELDS,
} as const satisfies FieldSchemas;

const write: OperationDefinition<typeof FIELDS> = {
  summary: "Configure the connection to AWS; omitted settings are kept.",
  handler: ({ storage }, _request, fields) => {
    const before = CLIENT.read(storage) ?? DEFAULT_CLIENT;
    const connection = changedConnection(before.connection, fields);
    CLIENT.write(storage, {
      connection,
      ec2Endpoint: fields.get("endpoint") ?? before.ec2Endpoint ?? "",
      serverId: fields.get("iam_server_id_header_value") ?? before.serverId,
      allowedHeaders: fields.get("allowed_sts_header_values") ?? before.allowedHeaders,
      regionFromClient: fields.get("use_sts_region_from_client") ?? before.regionFromClient,
    });
    return { kind: "empty", warnings: connectionWarnings(connection) };
  },
};

export const pathConfigClient: PathDefinition = definePath({
  pattern: "config/client",
  object: { noun: "client settings" },
  effect: "access",
  fields: FIELDS,
  operations: {
    create: write,
    update: write,
    read: CLIENT.readOperation("Show the configuration, without the secret key.", (client) => ({
      ...connectionBody(client.connection),
      allowed_sts_header_values: client.allowedHeaders,
      endpoint: client.ec2Endpoint ?? "",
      iam_server_id_header_value: client.serverId,
      use_sts_region_from_client: client.regionFromClient,
    })),
    delete: {
      summary: "Return to the defaults.",
      handler: ({ storage }) => {
        storage.delete("config/client");
        return { kind: "empty" };
      },
    },
  },
  existence: ({ storage }) => CLIENT.read(storage) !== undefined,
  synopsis: "Configures the connection to AWS.",
  description: "Credentials are needed only to look up the unique IDs and paths of principals.",
});
