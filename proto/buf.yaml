version: v2
modules:
  - path: .
lint:
  use:
    - STANDARD
  ignore:
    # The gRPC project defines the names of these services.
    - grpc
    # Kubernetes and the Secrets Store CSI driver define these.
    - kubernetes
    # The plugins of Vault and OpenBao define these.
    - plugins
breaking:
  use:
    - WIRE
