# An application that logs in with AppRole and gets a PostgreSQL user, and an operator who belongs to a group.
# The provider reads VAULT_ADDR, VAULT_CACERT and VAULT_TOKEN.
terraform {
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}

variable "postgres_address" {
  description = "Host and port of PostgreSQL."
  type        = string
}

variable "postgres_user" {
  description = "An account that may create users."
  type        = string
}

variable "postgres_password" {
  type      = string
  sensitive = true
}

variable "on_call" {
  description = "Whether the operator is a member of the group on-call."
  default     = true
}

resource "vault_mount" "database" {
  path = "database"
  type = "database"
}

resource "vault_database_secret_backend_connection" "orders" {
  backend       = vault_mount.database.path
  name          = "orders"
  allowed_roles = ["orders"]

  postgresql {
    connection_url = "postgresql://{{username}}:{{password}}@${var.postgres_address}/postgres?sslmode=disable"
    username       = var.postgres_user
    password       = var.postgres_password
  }
}

resource "vault_database_secret_backend_role" "orders" {
  backend             = vault_mount.database.path
  name                = "orders"
  db_name             = vault_database_secret_backend_connection.orders.name
  creation_statements = ["CREATE USER \"{{name}}\" WITH PASSWORD '{{password}}';"]
  default_ttl         = 3600
}

resource "vault_policy" "orders" {
  name   = "orders"
  policy = <<-POLICY
    path "database/creds/orders" { capabilities = ["read"] }

    path "database/config/*" {
      capabilities = ["read"]
      control_group = {
        factor "on-call" {
          identity {
            group_names = ["on-call"]
            approvals   = 1
          }
        }
      }
    }
  POLICY
}

resource "vault_auth_backend" "approle" {
  type = "approle"

  tune {
    max_lease_ttl = "24h"
  }
}

resource "vault_approle_auth_backend_role" "orders" {
  backend        = vault_auth_backend.approle.path
  role_name      = "orders"
  token_policies = [vault_policy.orders.name]
  token_ttl      = 3600
}

resource "vault_identity_entity" "operator" {
  name = "operator"
}

resource "vault_identity_group" "on_call" {
  name                       = "on-call"
  policies                   = [vault_policy.orders.name]
  external_member_entity_ids = true
}

resource "vault_identity_group_member_entity_ids" "operator" {
  count             = var.on_call ? 1 : 0
  group_id          = vault_identity_group.on_call.id
  member_entity_ids = [vault_identity_entity.operator.id]
  exclusive         = false
}

resource "vault_namespace" "shop" {
  path = "shop"
}

resource "vault_mount" "transit" {
  namespace = vault_namespace.shop.path
  path      = "transit"
  type      = "transit"
}

resource "vault_transit_secret_backend_key" "cards" {
  namespace        = vault_namespace.shop.path
  backend          = vault_mount.transit.path
  name             = "cards"
  deletion_allowed = true
}
