/** The stored connection to AWS, the rules for signed requests, and the roles that give access to other accounts. */
import { type AwsConnection, DEFAULT_CONNECTION } from "@strongroom/cloud/aws";
import { NamedRows, SingleRow } from "@strongroom/logical";

/** `config/client`. */
export interface ClientRow {
  readonly connection: AwsConnection;
  /** The address of EC2, which is only returned to clients. A stored row may lack it. */
  readonly ec2Endpoint?: string;
  /** The value that clients must sign in the server ID header; "" if none is required. */
  readonly serverId: string;
  /** Further headers that are passed to STS. */
  readonly allowedHeaders: readonly string[];
  /** Requests go to the public STS of the region that they are signed for. */
  readonly regionFromClient: boolean;
}

/** `config/sts/ACCOUNT`. */
export interface AccountRow {
  readonly roleArn: string;
  readonly externalId: string;
}

export const CLIENT: SingleRow<ClientRow> = new SingleRow({ path: "config/client", version: 1 });

export const ACCOUNTS: NamedRows<AccountRow> = new NamedRows({ folder: "config/sts/", noun: "account", version: 1 });

export const DEFAULT_CLIENT: ClientRow = {
  connection: DEFAULT_CONNECTION,
  serverId: "",
  allowedHeaders: [],
  regionFromClient: false,
};
