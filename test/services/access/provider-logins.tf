terraform {
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}

variable "google_url" {}
variable "google_key" {}
variable "github_url" {}
variable "policy" { default = "app" }

resource "vault_gcp_auth_backend" "it" {
  path        = "tf-gcp"
  credentials = var.google_key
  gce_alias   = "instance_id"
  custom_endpoint {
    api     = var.google_url
    iam     = var.google_url
    compute = var.google_url
  }
}

resource "vault_gcp_auth_backend_role" "iam" {
  backend                = vault_gcp_auth_backend.it.path
  role                   = "iam"
  type                   = "iam"
  bound_service_accounts = ["web@shop.iam.gserviceaccount.com"]
  max_jwt_exp            = "600"
  allow_gce_inference    = false
  token_policies         = [var.policy]
}

resource "vault_gcp_auth_backend_role" "gce" {
  backend               = vault_gcp_auth_backend.it.path
  role                  = "gce"
  type                  = "gce"
  bound_projects        = ["shop"]
  bound_zones           = ["europe-west1-b"]
  bound_instance_groups = ["web"]
  bound_labels          = ["team:${var.policy}", "tier:web"]
  add_group_aliases     = true
  token_ttl             = 300
}

resource "vault_auth_backend" "azure" {
  type = "azure"
  path = "tf-azure"
}

resource "vault_azure_auth_backend_config" "it" {
  backend       = vault_auth_backend.azure.path
  tenant_id     = "shop"
  client_id     = "strongroom"
  client_secret = "test-client-secret"
  resource      = "https://management.azure.com/"
}

resource "vault_azure_auth_backend_role" "it" {
  backend                     = vault_auth_backend.azure.path
  role                        = "web"
  bound_service_principal_ids = ["one", "two"]
  bound_resource_groups       = ["Shop"]
  token_policies              = [var.policy]
}

resource "vault_github_auth_backend" "it" {
  path           = "tf-github"
  organization   = "shop"
  base_url       = var.github_url
  token_policies = [var.policy]
}

resource "vault_github_team" "it" {
  backend  = vault_github_auth_backend.it.id
  team     = "platform"
  policies = ["web", var.policy]
}

resource "vault_github_user" "it" {
  backend  = vault_github_auth_backend.it.id
  user     = "ada"
  policies = [var.policy]
}

resource "vault_okta_auth_backend" "it" {
  path           = "tf-okta"
  org_name       = "shop"
  api_token      = "test-api-token"
  token_policies = [var.policy]
}

resource "vault_okta_auth_backend_group" "it" {
  path       = vault_okta_auth_backend.it.path
  group_name = "Platform"
  policies   = [var.policy]
}

resource "vault_okta_auth_backend_user" "it" {
  path     = vault_okta_auth_backend.it.path
  username = "ada"
  groups   = ["Platform"]
  policies = [var.policy]
}
