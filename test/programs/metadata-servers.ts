/** Variables that keep the clients of clouds from asking the metadata server of the machine. */
export const WITHOUT_METADATA_SERVERS: Readonly<Record<string, string>> = {
  AWS_EC2_METADATA_DISABLED: "true",
  METADATA_SERVER_DETECTION: "none",
  // Azure has no switch, but the address can be replaced.
  AZURE_POD_IDENTITY_AUTHORITY_HOST: "http://127.0.0.1:1",
};
