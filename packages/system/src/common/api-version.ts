/**
 * The version of Vault whose HTTP API this server implements. Clients compare it: Terraform's provider, hvac and others
 * disable features that are newer than the reported version, or that servers before 1.0 did not have. They leave out
 * newer fields without a warning, so it is the version whose fields the tests compare with ours.
 */
export const API_VERSION = "2.0.1";
