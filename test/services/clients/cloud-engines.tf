terraform {
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}

variable "google" { type = object({ credentials = string, custom_endpoint = map(string) }) }
variable "azure" { type = map(string) }
variable "subscription" { type = string }
variable "application" { type = string }

resource "vault_gcp_secret_backend" "this" {
  credentials = var.google.credentials
  ttl         = 600
  max_ttl     = 7200
}

resource "vault_azure_secret_backend" "this" {
  subscription_id = var.subscription
  tenant_id       = var.azure.tenant_id
  client_id       = var.azure.client_id
  client_secret   = var.azure.client_secret
}

# The provider's resources have no fields for addresses. Whatever calls a cloud depends on these.
resource "vault_generic_endpoint" "addresses" {
  for_each       = { gcp = vault_gcp_secret_backend.this.path, azure = vault_azure_secret_backend.this.path }
  path           = "${each.value}/config"
  data_json      = each.key == "gcp" ? jsonencode(var.google) : jsonencode(var.azure)
  disable_read   = true
  disable_delete = true
}

locals {
  gcp    = dirname(vault_generic_endpoint.addresses["gcp"].id)
  azure  = dirname(vault_generic_endpoint.addresses["azure"].id)
  web    = "web@shop.iam.gserviceaccount.com"
  scopes = ["https://www.googleapis.com/auth/cloud-platform"]
}

resource "vault_gcp_secret_roleset" "orders" {
  backend      = local.gcp
  roleset      = "orders"
  project      = "shop"
  secret_type  = "access_token"
  token_scopes = local.scopes
  binding {
    resource = "//cloudresourcemanager.googleapis.com/projects/shop"
    roles    = ["roles/viewer", "roles/browser"]
  }
}

resource "vault_gcp_secret_static_account" "web" {
  backend               = local.gcp
  static_account        = "web"
  service_account_email = local.web
  secret_type           = "service_account_key"
  binding {
    resource = "buckets/assets"
    roles    = ["roles/storage.objectViewer"]
  }
}

resource "vault_gcp_secret_impersonated_account" "web" {
  backend               = local.gcp
  impersonated_account  = "web"
  service_account_email = local.web
  token_scopes          = local.scopes
}

resource "vault_azure_secret_backend_role" "existing" {
  backend               = local.azure
  role                  = "existing"
  application_object_id = var.application
  ttl                   = 300
  max_ttl               = 600
}

resource "vault_azure_secret_backend_role" "new" {
  for_each           = { leased = false, persisted = true }
  backend            = local.azure
  role               = each.key
  persist_app        = each.value
  ttl                = each.value ? 0 : null
  permanently_delete = true
  sign_in_audience   = "AzureADMyOrg"
  tags               = ["team:shop"]
  azure_roles {
    role_name = "Reader"
    scope     = "/subscriptions/${var.subscription}"
  }
  azure_groups {
    group_name = "shop"
  }
}
