---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: externalsecrets.external-secrets.io
spec:
  group: external-secrets.io
  scope: Namespaced
  names:
    kind: ExternalSecret
    plural: externalsecrets
    singular: externalsecret
    shortNames:
      - es
    categories:
      - external-secrets
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Store
          type: string
          jsonPath: .spec.secretStoreRef.name
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: Keeps a Secret equal to secrets in Strongroom.
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                secretStoreRef:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    name:
                      type: string
                    kind:
                      type: string
                      enum:
                        - SecretStore
                        - ClusterSecretStore
                refreshPolicy:
                  type: string
                  enum:
                    - Periodic
                    - OnChange
                    - CreatedOnce
                refreshInterval:
                  type: string
                  default: 1h
                  description: Changes arrive by watch; this is the pace without one. 0 fetches once.
                target:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    name:
                      type: string
                      description: The name of the Secret, by default that of this object.
                    creationPolicy:
                      type: string
                      enum:
                        - Owner
                        - Orphan
                        - Merge
                        - CreateOrMerge
                        - None
                      default: Owner
                    deletionPolicy:
                      type: string
                      enum:
                        - Retain
                        - Delete
                        - Merge
                      default: Retain
                      description: What follows when the source is deleted.
                    immutable:
                      type: boolean
                    template:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        engineVersion:
                          type: string
                          enum:
                            - v2
                          default: v2
                        type:
                          type: string
                        mergePolicy:
                          type: string
                          enum:
                            - Replace
                            - Merge
                          default: Replace
                          description: With Merge, the fetched keys stay beside those of the template.
                        metadata:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            labels:
                              type: object
                              additionalProperties:
                                type: string
                            annotations:
                              type: object
                              additionalProperties:
                                type: string
                            finalizers:
                              type: array
                              items:
                                type: string
                        data:
                          type: object
                          additionalProperties:
                            type: string
                        templateFrom:
                          type: array
                          items:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              configMap:
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  name:
                                    type: string
                                  items:
                                    type: array
                                    items:
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        key:
                                          type: string
                                        templateAs:
                                          type: string
                                          enum:
                                            - Values
                                            - KeysAndValues
                                          default: Values
                                      required:
                                        - key
                                required:
                                  - name
                                  - items
                              secret:
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  name:
                                    type: string
                                  items:
                                    type: array
                                    items:
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        key:
                                          type: string
                                        templateAs:
                                          type: string
                                          enum:
                                            - Values
                                            - KeysAndValues
                                          default: Values
                                      required:
                                        - key
                                required:
                                  - name
                                  - items
                              literal:
                                type: string
                              target:
                                type: string
                                default: Data
                                description: Data, Annotations or Labels, in any case.
                              valuesDecodingStrategy:
                                type: string
                                enum:
                                  - None
                                  - Auto
                                  - Base64
                                  - Base64URL
                                default: None
                  default: {}
                data:
                  type: array
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      secretKey:
                        type: string
                      remoteRef:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          key:
                            type: string
                          property:
                            type: string
                          version:
                            type: string
                          metadataPolicy:
                            type: string
                            enum:
                              - None
                              - Fetch
                            default: None
                          conversionStrategy:
                            type: string
                            enum:
                              - Default
                              - Unicode
                            default: Default
                          decodingStrategy:
                            type: string
                            enum:
                              - None
                              - Auto
                              - Base64
                              - Base64URL
                            default: None
                          nullBytePolicy:
                            type: string
                            enum:
                              - Ignore
                              - Fail
                        required:
                          - key
                      sourceRef:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          storeRef:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              name:
                                type: string
                              kind:
                                type: string
                                enum:
                                  - SecretStore
                                  - ClusterSecretStore
                          generatorRef:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              apiVersion:
                                type: string
                              kind:
                                type: string
                              name:
                                type: string
                            required:
                              - kind
                              - name
                            description: Has no effect here.
                    required:
                      - secretKey
                      - remoteRef
                  description: Single keys.
                dataFrom:
                  type: array
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      extract:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          key:
                            type: string
                          property:
                            type: string
                          version:
                            type: string
                          metadataPolicy:
                            type: string
                            enum:
                              - None
                              - Fetch
                            default: None
                          conversionStrategy:
                            type: string
                            enum:
                              - Default
                              - Unicode
                            default: Default
                          decodingStrategy:
                            type: string
                            enum:
                              - None
                              - Auto
                              - Base64
                              - Base64URL
                            default: None
                          nullBytePolicy:
                            type: string
                            enum:
                              - Ignore
                              - Fail
                        required:
                          - key
                      find:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          path:
                            type: string
                          name:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              regexp:
                                type: string
                          tags:
                            type: object
                            additionalProperties:
                              type: string
                          conversionStrategy:
                            type: string
                            enum:
                              - Default
                              - Unicode
                            default: Default
                          decodingStrategy:
                            type: string
                            enum:
                              - None
                              - Auto
                              - Base64
                              - Base64URL
                            default: None
                          nullBytePolicy:
                            type: string
                            enum:
                              - Ignore
                              - Fail
                      rewrite:
                        type: array
                        items:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            regexp:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                source:
                                  type: string
                                target:
                                  type: string
                              required:
                                - source
                                - target
                            transform:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                template:
                                  type: string
                              required:
                                - template
                            merge:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                strategy:
                                  type: string
                                  enum:
                                    - Extract
                                    - JSON
                                  default: Extract
                                into:
                                  type: string
                                priority:
                                  type: array
                                  items:
                                    type: string
                                priorityPolicy:
                                  type: string
                                  enum:
                                    - Strict
                                    - IgnoreNotFound
                                  default: Strict
                                conflictPolicy:
                                  type: string
                                  enum:
                                    - Error
                                    - Ignore
                                  default: Error
                      sourceRef:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          storeRef:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              name:
                                type: string
                              kind:
                                type: string
                                enum:
                                  - SecretStore
                                  - ClusterSecretStore
                          generatorRef:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              apiVersion:
                                type: string
                              kind:
                                type: string
                              name:
                                type: string
                            required:
                              - kind
                              - name
                  description: "Sets of keys: all of one secret, secrets that are found, or the result of a generator."
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
    - name: v1beta1
      served: true
      storage: false
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Store
          type: string
          jsonPath: .spec.secretStoreRef.name
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: Keeps a Secret equal to secrets in Strongroom.
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                secretStoreRef:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    name:
                      type: string
                    kind:
                      type: string
                      enum:
                        - SecretStore
                        - ClusterSecretStore
                refreshPolicy:
                  type: string
                  enum:
                    - Periodic
                    - OnChange
                    - CreatedOnce
                refreshInterval:
                  type: string
                  default: 1h
                  description: Changes arrive by watch; this is the pace without one. 0 fetches once.
                target:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    name:
                      type: string
                      description: The name of the Secret, by default that of this object.
                    creationPolicy:
                      type: string
                      enum:
                        - Owner
                        - Orphan
                        - Merge
                        - CreateOrMerge
                        - None
                      default: Owner
                    deletionPolicy:
                      type: string
                      enum:
                        - Retain
                        - Delete
                        - Merge
                      default: Retain
                      description: What follows when the source is deleted.
                    immutable:
                      type: boolean
                    template:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        engineVersion:
                          type: string
                          enum:
                            - v2
                          default: v2
                        type:
                          type: string
                        mergePolicy:
                          type: string
                          enum:
                            - Replace
                            - Merge
                          default: Replace
                          description: With Merge, the fetched keys stay beside those of the template.
                        metadata:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            labels:
                              type: object
                              additionalProperties:
                                type: string
                            annotations:
                              type: object
                              additionalProperties:
                                type: string
                            finalizers:
                              type: array
                              items:
                                type: string
                        data:
                          type: object
                          additionalProperties:
                            type: string
                        templateFrom:
                          type: array
                          items:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              configMap:
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  name:
                                    type: string
                                  items:
                                    type: array
                                    items:
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        key:
                                          type: string
                                        templateAs:
                                          type: string
                                          enum:
                                            - Values
                                            - KeysAndValues
                                          default: Values
                                      required:
                                        - key
                                required:
                                  - name
                                  - items
                              secret:
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                                properties:
                                  name:
                                    type: string
                                  items:
                                    type: array
                                    items:
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        key:
                                          type: string
                                        templateAs:
                                          type: string
                                          enum:
                                            - Values
                                            - KeysAndValues
                                          default: Values
                                      required:
                                        - key
                                required:
                                  - name
                                  - items
                              literal:
                                type: string
                              target:
                                type: string
                                default: Data
                                description: Data, Annotations or Labels, in any case.
                              valuesDecodingStrategy:
                                type: string
                                enum:
                                  - None
                                  - Auto
                                  - Base64
                                  - Base64URL
                                default: None
                  default: {}
                data:
                  type: array
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      secretKey:
                        type: string
                      remoteRef:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          key:
                            type: string
                          property:
                            type: string
                          version:
                            type: string
                          metadataPolicy:
                            type: string
                            enum:
                              - None
                              - Fetch
                            default: None
                          conversionStrategy:
                            type: string
                            enum:
                              - Default
                              - Unicode
                            default: Default
                          decodingStrategy:
                            type: string
                            enum:
                              - None
                              - Auto
                              - Base64
                              - Base64URL
                            default: None
                          nullBytePolicy:
                            type: string
                            enum:
                              - Ignore
                              - Fail
                        required:
                          - key
                      sourceRef:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          storeRef:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              name:
                                type: string
                              kind:
                                type: string
                                enum:
                                  - SecretStore
                                  - ClusterSecretStore
                          generatorRef:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              apiVersion:
                                type: string
                              kind:
                                type: string
                              name:
                                type: string
                            required:
                              - kind
                              - name
                            description: Has no effect here.
                    required:
                      - secretKey
                      - remoteRef
                  description: Single keys.
                dataFrom:
                  type: array
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      extract:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          key:
                            type: string
                          property:
                            type: string
                          version:
                            type: string
                          metadataPolicy:
                            type: string
                            enum:
                              - None
                              - Fetch
                            default: None
                          conversionStrategy:
                            type: string
                            enum:
                              - Default
                              - Unicode
                            default: Default
                          decodingStrategy:
                            type: string
                            enum:
                              - None
                              - Auto
                              - Base64
                              - Base64URL
                            default: None
                          nullBytePolicy:
                            type: string
                            enum:
                              - Ignore
                              - Fail
                        required:
                          - key
                      find:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          path:
                            type: string
                          name:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              regexp:
                                type: string
                          tags:
                            type: object
                            additionalProperties:
                              type: string
                          conversionStrategy:
                            type: string
                            enum:
                              - Default
                              - Unicode
                            default: Default
                          decodingStrategy:
                            type: string
                            enum:
                              - None
                              - Auto
                              - Base64
                              - Base64URL
                            default: None
                          nullBytePolicy:
                            type: string
                            enum:
                              - Ignore
                              - Fail
                      rewrite:
                        type: array
                        items:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            regexp:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                source:
                                  type: string
                                target:
                                  type: string
                              required:
                                - source
                                - target
                            transform:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                template:
                                  type: string
                              required:
                                - template
                            merge:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                strategy:
                                  type: string
                                  enum:
                                    - Extract
                                    - JSON
                                  default: Extract
                                into:
                                  type: string
                                priority:
                                  type: array
                                  items:
                                    type: string
                                priorityPolicy:
                                  type: string
                                  enum:
                                    - Strict
                                    - IgnoreNotFound
                                  default: Strict
                                conflictPolicy:
                                  type: string
                                  enum:
                                    - Error
                                    - Ignore
                                  default: Error
                      sourceRef:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          storeRef:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              name:
                                type: string
                              kind:
                                type: string
                                enum:
                                  - SecretStore
                                  - ClusterSecretStore
                          generatorRef:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              apiVersion:
                                type: string
                              kind:
                                type: string
                              name:
                                type: string
                            required:
                              - kind
                              - name
                  description: "Sets of keys: all of one secret, secrets that are found, or the result of a generator."
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: secretstores.external-secrets.io
spec:
  group: external-secrets.io
  scope: Namespaced
  names:
    kind: SecretStore
    plural: secretstores
    singular: secretstore
    shortNames:
      - ss
    categories:
      - external-secrets
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: A server and a login, for the ExternalSecrets of one namespace.
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                controller:
                  type: string
                  description: Only a controller with this -controller-class serves the object.
                provider:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    vault:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        server:
                          type: string
                          description: The address of Strongroom, such as https://strongroom.strongroom.svc:8200.
                        version:
                          type: string
                          enum:
                            - v2
                            - v1
                          default: v2
                          description: The version of the KV engine.
                        namespace:
                          type: string
                          description: A namespace of Strongroom.
                        caBundle:
                          type: string
                          description: "The server's authorities: PEM, in base64."
                        caProvider:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            type:
                              type: string
                              enum:
                                - Secret
                                - ConfigMap
                            name:
                              type: string
                            namespace:
                              type: string
                            key:
                              type: string
                          required:
                            - type
                            - name
                        headers:
                          type: object
                          additionalProperties:
                            type: string
                        path:
                          type: string
                          description: The mount of the KV engine. Without it, each key begins with its mount.
                        tls:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            certSecretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                            keySecretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                          description: A client certificate.
                        readYourWrites:
                          type: boolean
                          description: Always holds, because reads are linearizable.
                        forwardInconsistent:
                          type: boolean
                          description: Always holds, because reads are linearizable.
                        checkAndSet:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            required:
                              type: boolean
                          description: "Always holds: a PushSecret writes with check-and-set."
                        auth:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            namespace:
                              type: string
                              description: The namespace of the login, if it is not that of the secrets.
                            tokenSecretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                            appRole:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: approle
                                roleId:
                                  type: string
                                roleRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - secretRef
                            userPass:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: userpass
                                username:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - username
                                - secretRef
                            jwt:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: jwt
                                role:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                kubernetesServiceAccountToken:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    serviceAccountRef:
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        name:
                                          type: string
                                        namespace:
                                          type: string
                                        audiences:
                                          type: array
                                          items:
                                            type: string
                                      required:
                                        - name
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                    expirationSeconds:
                                      type: integer
                                  required:
                                    - serviceAccountRef
                            kubernetes:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                mountPath:
                                  type: string
                                  default: kubernetes
                                role:
                                  type: string
                                serviceAccountRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - role
                            ldap:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: ldap
                                username:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - username
                                - secretRef
                            gcp:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: gcp
                                role:
                                  type: string
                                projectID:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    secretAccessKeySecretRef:
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        name:
                                          type: string
                                        namespace:
                                          type: string
                                        key:
                                          type: string
                                      required:
                                        - name
                                  required:
                                    - secretAccessKeySecretRef
                              required:
                                - role
                            azure:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: azure
                                role:
                                  type: string
                                tenantId:
                                  type: string
                                clientId:
                                  type: string
                                serviceAccountRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - name
                                resource:
                                  type: string
                                subscriptionId:
                                  type: string
                                resourceGroupName:
                                  type: string
                              required:
                                - role
                                - tenantId
                                - clientId
                                - serviceAccountRef
                            cert:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: cert
                                vaultRole:
                                  type: string
                                clientCert:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - clientCert
                                - secretRef
                          description: The way to log in.
                      required:
                        - server
                    openBao:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        server:
                          type: string
                          description: The address of Strongroom, such as https://strongroom.strongroom.svc:8200.
                        version:
                          type: string
                          enum:
                            - v2
                            - v1
                          default: v2
                          description: The version of the KV engine.
                        namespace:
                          type: string
                          description: A namespace of Strongroom.
                        caBundle:
                          type: string
                          description: "The server's authorities: PEM, in base64."
                        caProvider:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            type:
                              type: string
                              enum:
                                - Secret
                                - ConfigMap
                            name:
                              type: string
                            namespace:
                              type: string
                            key:
                              type: string
                          required:
                            - type
                            - name
                        headers:
                          type: object
                          additionalProperties:
                            type: string
                        path:
                          type: string
                          description: The mount of the KV engine, by default kv.
                        auth:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            namespace:
                              type: string
                              description: The namespace of the login, if it is not that of the secrets.
                            tokenSecretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                            appRole:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: approle
                                roleId:
                                  type: string
                                roleRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - secretRef
                            userPass:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: userpass
                                username:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - username
                                - secretRef
                            jwt:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: jwt
                                role:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                kubernetesServiceAccountToken:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    serviceAccountRef:
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        name:
                                          type: string
                                        namespace:
                                          type: string
                                        audiences:
                                          type: array
                                          items:
                                            type: string
                                      required:
                                        - name
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                    expirationSeconds:
                                      type: integer
                                  required:
                                    - serviceAccountRef
                            kubernetes:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: kubernetes
                                role:
                                  type: string
                                serviceAccountRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - role
                          description: The way to log in.
                      required:
                        - server
                  description: Stores of other providers are left alone.
                retrySettings:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    maxRetries:
                      type: integer
                    retryInterval:
                      type: string
                  description: "Always exceeded: a failure is retried until it ends."
                refreshInterval:
                  x-kubernetes-int-or-string: true
                  description: "The time between checks of the login and of the objects that it uses: seconds, or a duration."
                conditions:
                  type: array
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      namespaces:
                        type: array
                        items:
                          type: string
                      namespaceRegexes:
                        type: array
                        items:
                          type: string
                      namespaceSelector:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          matchLabels:
                            type: object
                            additionalProperties:
                              type: string
                          matchExpressions:
                            type: array
                            items:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                key:
                                  type: string
                                operator:
                                  type: string
                                  enum:
                                    - In
                                    - NotIn
                                    - Exists
                                    - DoesNotExist
                                values:
                                  type: array
                                  items:
                                    type: string
                              required:
                                - key
                                - operator
                  description: A ClusterSecretStore serves the namespaces that meet one of these. Without any it serves all.
              required:
                - provider
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
    - name: v1beta1
      served: true
      storage: false
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: A server and a login, for the ExternalSecrets of one namespace.
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                controller:
                  type: string
                  description: Only a controller with this -controller-class serves the object.
                provider:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    vault:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        server:
                          type: string
                          description: The address of Strongroom, such as https://strongroom.strongroom.svc:8200.
                        version:
                          type: string
                          enum:
                            - v2
                            - v1
                          default: v2
                          description: The version of the KV engine.
                        namespace:
                          type: string
                          description: A namespace of Strongroom.
                        caBundle:
                          type: string
                          description: "The server's authorities: PEM, in base64."
                        caProvider:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            type:
                              type: string
                              enum:
                                - Secret
                                - ConfigMap
                            name:
                              type: string
                            namespace:
                              type: string
                            key:
                              type: string
                          required:
                            - type
                            - name
                        headers:
                          type: object
                          additionalProperties:
                            type: string
                        path:
                          type: string
                          description: The mount of the KV engine. Without it, each key begins with its mount.
                        tls:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            certSecretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                            keySecretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                          description: A client certificate.
                        readYourWrites:
                          type: boolean
                          description: Always holds, because reads are linearizable.
                        forwardInconsistent:
                          type: boolean
                          description: Always holds, because reads are linearizable.
                        checkAndSet:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            required:
                              type: boolean
                          description: "Always holds: a PushSecret writes with check-and-set."
                        auth:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            namespace:
                              type: string
                              description: The namespace of the login, if it is not that of the secrets.
                            tokenSecretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                            appRole:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: approle
                                roleId:
                                  type: string
                                roleRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - secretRef
                            userPass:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: userpass
                                username:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - username
                                - secretRef
                            jwt:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: jwt
                                role:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                kubernetesServiceAccountToken:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    serviceAccountRef:
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        name:
                                          type: string
                                        namespace:
                                          type: string
                                        audiences:
                                          type: array
                                          items:
                                            type: string
                                      required:
                                        - name
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                    expirationSeconds:
                                      type: integer
                                  required:
                                    - serviceAccountRef
                            kubernetes:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                mountPath:
                                  type: string
                                  default: kubernetes
                                role:
                                  type: string
                                serviceAccountRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - role
                            ldap:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: ldap
                                username:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - username
                                - secretRef
                            gcp:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: gcp
                                role:
                                  type: string
                                projectID:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    secretAccessKeySecretRef:
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        name:
                                          type: string
                                        namespace:
                                          type: string
                                        key:
                                          type: string
                                      required:
                                        - name
                                  required:
                                    - secretAccessKeySecretRef
                              required:
                                - role
                            azure:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: azure
                                role:
                                  type: string
                                tenantId:
                                  type: string
                                clientId:
                                  type: string
                                serviceAccountRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - name
                                resource:
                                  type: string
                                subscriptionId:
                                  type: string
                                resourceGroupName:
                                  type: string
                              required:
                                - role
                                - tenantId
                                - clientId
                                - serviceAccountRef
                            cert:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: cert
                                vaultRole:
                                  type: string
                                clientCert:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - clientCert
                                - secretRef
                          description: The way to log in.
                      required:
                        - server
                    openBao:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        server:
                          type: string
                          description: The address of Strongroom, such as https://strongroom.strongroom.svc:8200.
                        version:
                          type: string
                          enum:
                            - v2
                            - v1
                          default: v2
                          description: The version of the KV engine.
                        namespace:
                          type: string
                          description: A namespace of Strongroom.
                        caBundle:
                          type: string
                          description: "The server's authorities: PEM, in base64."
                        caProvider:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            type:
                              type: string
                              enum:
                                - Secret
                                - ConfigMap
                            name:
                              type: string
                            namespace:
                              type: string
                            key:
                              type: string
                          required:
                            - type
                            - name
                        headers:
                          type: object
                          additionalProperties:
                            type: string
                        path:
                          type: string
                          description: The mount of the KV engine, by default kv.
                        auth:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            namespace:
                              type: string
                              description: The namespace of the login, if it is not that of the secrets.
                            tokenSecretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                            appRole:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: approle
                                roleId:
                                  type: string
                                roleRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - secretRef
                            userPass:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: userpass
                                username:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - username
                                - secretRef
                            jwt:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: jwt
                                role:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                kubernetesServiceAccountToken:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    serviceAccountRef:
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        name:
                                          type: string
                                        namespace:
                                          type: string
                                        audiences:
                                          type: array
                                          items:
                                            type: string
                                      required:
                                        - name
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                    expirationSeconds:
                                      type: integer
                                  required:
                                    - serviceAccountRef
                            kubernetes:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: kubernetes
                                role:
                                  type: string
                                serviceAccountRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - role
                          description: The way to log in.
                      required:
                        - server
                  description: Stores of other providers are left alone.
                retrySettings:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    maxRetries:
                      type: integer
                    retryInterval:
                      type: string
                  description: "Always exceeded: a failure is retried until it ends."
                refreshInterval:
                  x-kubernetes-int-or-string: true
                  description: "The time between checks of the login and of the objects that it uses: seconds, or a duration."
                conditions:
                  type: array
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      namespaces:
                        type: array
                        items:
                          type: string
                      namespaceRegexes:
                        type: array
                        items:
                          type: string
                      namespaceSelector:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          matchLabels:
                            type: object
                            additionalProperties:
                              type: string
                          matchExpressions:
                            type: array
                            items:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                key:
                                  type: string
                                operator:
                                  type: string
                                  enum:
                                    - In
                                    - NotIn
                                    - Exists
                                    - DoesNotExist
                                values:
                                  type: array
                                  items:
                                    type: string
                              required:
                                - key
                                - operator
                  description: A ClusterSecretStore serves the namespaces that meet one of these. Without any it serves all.
              required:
                - provider
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clustersecretstores.external-secrets.io
spec:
  group: external-secrets.io
  scope: Cluster
  names:
    kind: ClusterSecretStore
    plural: clustersecretstores
    singular: clustersecretstore
    shortNames:
      - css
    categories:
      - external-secrets
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: A server and a login, for the ExternalSecrets of several namespaces.
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                controller:
                  type: string
                  description: Only a controller with this -controller-class serves the object.
                provider:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    vault:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        server:
                          type: string
                          description: The address of Strongroom, such as https://strongroom.strongroom.svc:8200.
                        version:
                          type: string
                          enum:
                            - v2
                            - v1
                          default: v2
                          description: The version of the KV engine.
                        namespace:
                          type: string
                          description: A namespace of Strongroom.
                        caBundle:
                          type: string
                          description: "The server's authorities: PEM, in base64."
                        caProvider:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            type:
                              type: string
                              enum:
                                - Secret
                                - ConfigMap
                            name:
                              type: string
                            namespace:
                              type: string
                            key:
                              type: string
                          required:
                            - type
                            - name
                        headers:
                          type: object
                          additionalProperties:
                            type: string
                        path:
                          type: string
                          description: The mount of the KV engine. Without it, each key begins with its mount.
                        tls:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            certSecretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                            keySecretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                          description: A client certificate.
                        readYourWrites:
                          type: boolean
                          description: Always holds, because reads are linearizable.
                        forwardInconsistent:
                          type: boolean
                          description: Always holds, because reads are linearizable.
                        checkAndSet:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            required:
                              type: boolean
                          description: "Always holds: a PushSecret writes with check-and-set."
                        auth:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            namespace:
                              type: string
                              description: The namespace of the login, if it is not that of the secrets.
                            tokenSecretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                            appRole:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: approle
                                roleId:
                                  type: string
                                roleRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - secretRef
                            userPass:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: userpass
                                username:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - username
                                - secretRef
                            jwt:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: jwt
                                role:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                kubernetesServiceAccountToken:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    serviceAccountRef:
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        name:
                                          type: string
                                        namespace:
                                          type: string
                                        audiences:
                                          type: array
                                          items:
                                            type: string
                                      required:
                                        - name
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                    expirationSeconds:
                                      type: integer
                                  required:
                                    - serviceAccountRef
                            kubernetes:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                mountPath:
                                  type: string
                                  default: kubernetes
                                role:
                                  type: string
                                serviceAccountRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - role
                            ldap:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: ldap
                                username:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - username
                                - secretRef
                            gcp:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: gcp
                                role:
                                  type: string
                                projectID:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    secretAccessKeySecretRef:
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        name:
                                          type: string
                                        namespace:
                                          type: string
                                        key:
                                          type: string
                                      required:
                                        - name
                                  required:
                                    - secretAccessKeySecretRef
                              required:
                                - role
                            azure:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: azure
                                role:
                                  type: string
                                tenantId:
                                  type: string
                                clientId:
                                  type: string
                                serviceAccountRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - name
                                resource:
                                  type: string
                                subscriptionId:
                                  type: string
                                resourceGroupName:
                                  type: string
                              required:
                                - role
                                - tenantId
                                - clientId
                                - serviceAccountRef
                            cert:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: cert
                                vaultRole:
                                  type: string
                                clientCert:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - clientCert
                                - secretRef
                          description: The way to log in.
                      required:
                        - server
                    openBao:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        server:
                          type: string
                          description: The address of Strongroom, such as https://strongroom.strongroom.svc:8200.
                        version:
                          type: string
                          enum:
                            - v2
                            - v1
                          default: v2
                          description: The version of the KV engine.
                        namespace:
                          type: string
                          description: A namespace of Strongroom.
                        caBundle:
                          type: string
                          description: "The server's authorities: PEM, in base64."
                        caProvider:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            type:
                              type: string
                              enum:
                                - Secret
                                - ConfigMap
                            name:
                              type: string
                            namespace:
                              type: string
                            key:
                              type: string
                          required:
                            - type
                            - name
                        headers:
                          type: object
                          additionalProperties:
                            type: string
                        path:
                          type: string
                          description: The mount of the KV engine, by default kv.
                        auth:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            namespace:
                              type: string
                              description: The namespace of the login, if it is not that of the secrets.
                            tokenSecretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                            appRole:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: approle
                                roleId:
                                  type: string
                                roleRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - secretRef
                            userPass:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: userpass
                                username:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - username
                                - secretRef
                            jwt:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: jwt
                                role:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                kubernetesServiceAccountToken:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    serviceAccountRef:
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        name:
                                          type: string
                                        namespace:
                                          type: string
                                        audiences:
                                          type: array
                                          items:
                                            type: string
                                      required:
                                        - name
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                    expirationSeconds:
                                      type: integer
                                  required:
                                    - serviceAccountRef
                            kubernetes:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: kubernetes
                                role:
                                  type: string
                                serviceAccountRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - role
                          description: The way to log in.
                      required:
                        - server
                  description: Stores of other providers are left alone.
                retrySettings:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    maxRetries:
                      type: integer
                    retryInterval:
                      type: string
                  description: "Always exceeded: a failure is retried until it ends."
                refreshInterval:
                  x-kubernetes-int-or-string: true
                  description: "The time between checks of the login and of the objects that it uses: seconds, or a duration."
                conditions:
                  type: array
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      namespaces:
                        type: array
                        items:
                          type: string
                      namespaceRegexes:
                        type: array
                        items:
                          type: string
                      namespaceSelector:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          matchLabels:
                            type: object
                            additionalProperties:
                              type: string
                          matchExpressions:
                            type: array
                            items:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                key:
                                  type: string
                                operator:
                                  type: string
                                  enum:
                                    - In
                                    - NotIn
                                    - Exists
                                    - DoesNotExist
                                values:
                                  type: array
                                  items:
                                    type: string
                              required:
                                - key
                                - operator
                  description: A ClusterSecretStore serves the namespaces that meet one of these. Without any it serves all.
              required:
                - provider
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
    - name: v1beta1
      served: true
      storage: false
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: A server and a login, for the ExternalSecrets of several namespaces.
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                controller:
                  type: string
                  description: Only a controller with this -controller-class serves the object.
                provider:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    vault:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        server:
                          type: string
                          description: The address of Strongroom, such as https://strongroom.strongroom.svc:8200.
                        version:
                          type: string
                          enum:
                            - v2
                            - v1
                          default: v2
                          description: The version of the KV engine.
                        namespace:
                          type: string
                          description: A namespace of Strongroom.
                        caBundle:
                          type: string
                          description: "The server's authorities: PEM, in base64."
                        caProvider:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            type:
                              type: string
                              enum:
                                - Secret
                                - ConfigMap
                            name:
                              type: string
                            namespace:
                              type: string
                            key:
                              type: string
                          required:
                            - type
                            - name
                        headers:
                          type: object
                          additionalProperties:
                            type: string
                        path:
                          type: string
                          description: The mount of the KV engine. Without it, each key begins with its mount.
                        tls:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            certSecretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                            keySecretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                          description: A client certificate.
                        readYourWrites:
                          type: boolean
                          description: Always holds, because reads are linearizable.
                        forwardInconsistent:
                          type: boolean
                          description: Always holds, because reads are linearizable.
                        checkAndSet:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            required:
                              type: boolean
                          description: "Always holds: a PushSecret writes with check-and-set."
                        auth:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            namespace:
                              type: string
                              description: The namespace of the login, if it is not that of the secrets.
                            tokenSecretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                            appRole:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: approle
                                roleId:
                                  type: string
                                roleRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - secretRef
                            userPass:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: userpass
                                username:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - username
                                - secretRef
                            jwt:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: jwt
                                role:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                kubernetesServiceAccountToken:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    serviceAccountRef:
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        name:
                                          type: string
                                        namespace:
                                          type: string
                                        audiences:
                                          type: array
                                          items:
                                            type: string
                                      required:
                                        - name
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                    expirationSeconds:
                                      type: integer
                                  required:
                                    - serviceAccountRef
                            kubernetes:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                mountPath:
                                  type: string
                                  default: kubernetes
                                role:
                                  type: string
                                serviceAccountRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - role
                            ldap:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: ldap
                                username:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - username
                                - secretRef
                            gcp:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: gcp
                                role:
                                  type: string
                                projectID:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    secretAccessKeySecretRef:
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        name:
                                          type: string
                                        namespace:
                                          type: string
                                        key:
                                          type: string
                                      required:
                                        - name
                                  required:
                                    - secretAccessKeySecretRef
                              required:
                                - role
                            azure:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: azure
                                role:
                                  type: string
                                tenantId:
                                  type: string
                                clientId:
                                  type: string
                                serviceAccountRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - name
                                resource:
                                  type: string
                                subscriptionId:
                                  type: string
                                resourceGroupName:
                                  type: string
                              required:
                                - role
                                - tenantId
                                - clientId
                                - serviceAccountRef
                            cert:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: cert
                                vaultRole:
                                  type: string
                                clientCert:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - clientCert
                                - secretRef
                          description: The way to log in.
                      required:
                        - server
                    openBao:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        server:
                          type: string
                          description: The address of Strongroom, such as https://strongroom.strongroom.svc:8200.
                        version:
                          type: string
                          enum:
                            - v2
                            - v1
                          default: v2
                          description: The version of the KV engine.
                        namespace:
                          type: string
                          description: A namespace of Strongroom.
                        caBundle:
                          type: string
                          description: "The server's authorities: PEM, in base64."
                        caProvider:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            type:
                              type: string
                              enum:
                                - Secret
                                - ConfigMap
                            name:
                              type: string
                            namespace:
                              type: string
                            key:
                              type: string
                          required:
                            - type
                            - name
                        headers:
                          type: object
                          additionalProperties:
                            type: string
                        path:
                          type: string
                          description: The mount of the KV engine, by default kv.
                        auth:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            namespace:
                              type: string
                              description: The namespace of the login, if it is not that of the secrets.
                            tokenSecretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                            appRole:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: approle
                                roleId:
                                  type: string
                                roleRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - secretRef
                            userPass:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: userpass
                                username:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - username
                                - secretRef
                            jwt:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: jwt
                                role:
                                  type: string
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                                kubernetesServiceAccountToken:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    serviceAccountRef:
                                      type: object
                                      x-kubernetes-preserve-unknown-fields: true
                                      properties:
                                        name:
                                          type: string
                                        namespace:
                                          type: string
                                        audiences:
                                          type: array
                                          items:
                                            type: string
                                      required:
                                        - name
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                    expirationSeconds:
                                      type: integer
                                  required:
                                    - serviceAccountRef
                            kubernetes:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                path:
                                  type: string
                                  default: kubernetes
                                role:
                                  type: string
                                serviceAccountRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - name
                                secretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - role
                          description: The way to log in.
                      required:
                        - server
                  description: Stores of other providers are left alone.
                retrySettings:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    maxRetries:
                      type: integer
                    retryInterval:
                      type: string
                  description: "Always exceeded: a failure is retried until it ends."
                refreshInterval:
                  x-kubernetes-int-or-string: true
                  description: "The time between checks of the login and of the objects that it uses: seconds, or a duration."
                conditions:
                  type: array
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      namespaces:
                        type: array
                        items:
                          type: string
                      namespaceRegexes:
                        type: array
                        items:
                          type: string
                      namespaceSelector:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          matchLabels:
                            type: object
                            additionalProperties:
                              type: string
                          matchExpressions:
                            type: array
                            items:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                key:
                                  type: string
                                operator:
                                  type: string
                                  enum:
                                    - In
                                    - NotIn
                                    - Exists
                                    - DoesNotExist
                                values:
                                  type: array
                                  items:
                                    type: string
                              required:
                                - key
                                - operator
                  description: A ClusterSecretStore serves the namespaces that meet one of these. Without any it serves all.
              required:
                - provider
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: vaultdynamicsecrets.generators.external-secrets.io
spec:
  group: generators.external-secrets.io
  scope: Namespaced
  names:
    kind: VaultDynamicSecret
    plural: vaultdynamicsecrets
    singular: vaultdynamicsecret
    categories:
      - external-secrets
      - external-secrets-generators
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: A request that issues a leased credential or a certificate for an ExternalSecret.
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                controller:
                  type: string
                  description: Only a controller with this -controller-class serves the object.
                provider:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    server:
                      type: string
                      description: The address of Strongroom, such as https://strongroom.strongroom.svc:8200.
                    version:
                      type: string
                      enum:
                        - v2
                        - v1
                      default: v2
                      description: The version of the KV engine.
                    namespace:
                      type: string
                      description: A namespace of Strongroom.
                    caBundle:
                      type: string
                      description: "The server's authorities: PEM, in base64."
                    caProvider:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        type:
                          type: string
                          enum:
                            - Secret
                            - ConfigMap
                        name:
                          type: string
                        namespace:
                          type: string
                        key:
                          type: string
                      required:
                        - type
                        - name
                    headers:
                      type: object
                      additionalProperties:
                        type: string
                    path:
                      type: string
                      description: The mount of the KV engine. Without it, each key begins with its mount.
                    tls:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        certSecretRef:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            name:
                              type: string
                            namespace:
                              type: string
                            key:
                              type: string
                          required:
                            - name
                        keySecretRef:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            name:
                              type: string
                            namespace:
                              type: string
                            key:
                              type: string
                          required:
                            - name
                      description: A client certificate.
                    readYourWrites:
                      type: boolean
                      description: Always holds, because reads are linearizable.
                    forwardInconsistent:
                      type: boolean
                      description: Always holds, because reads are linearizable.
                    checkAndSet:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        required:
                          type: boolean
                      description: "Always holds: a PushSecret writes with check-and-set."
                    auth:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        namespace:
                          type: string
                          description: The namespace of the login, if it is not that of the secrets.
                        tokenSecretRef:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            name:
                              type: string
                            namespace:
                              type: string
                            key:
                              type: string
                          required:
                            - name
                        appRole:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            path:
                              type: string
                              default: approle
                            roleId:
                              type: string
                            roleRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                            secretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                          required:
                            - secretRef
                        userPass:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            path:
                              type: string
                              default: userpass
                            username:
                              type: string
                            secretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                          required:
                            - username
                            - secretRef
                        jwt:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            path:
                              type: string
                              default: jwt
                            role:
                              type: string
                            secretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                            kubernetesServiceAccountToken:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                serviceAccountRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    audiences:
                                      type: array
                                      items:
                                        type: string
                                  required:
                                    - name
                                audiences:
                                  type: array
                                  items:
                                    type: string
                                expirationSeconds:
                                  type: integer
                              required:
                                - serviceAccountRef
                        kubernetes:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            mountPath:
                              type: string
                              default: kubernetes
                            role:
                              type: string
                            serviceAccountRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                audiences:
                                  type: array
                                  items:
                                    type: string
                              required:
                                - name
                            secretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                          required:
                            - role
                        ldap:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            path:
                              type: string
                              default: ldap
                            username:
                              type: string
                            secretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                          required:
                            - username
                            - secretRef
                        gcp:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            path:
                              type: string
                              default: gcp
                            role:
                              type: string
                            projectID:
                              type: string
                            secretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                secretAccessKeySecretRef:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    namespace:
                                      type: string
                                    key:
                                      type: string
                                  required:
                                    - name
                              required:
                                - secretAccessKeySecretRef
                          required:
                            - role
                        azure:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            path:
                              type: string
                              default: azure
                            role:
                              type: string
                            tenantId:
                              type: string
                            clientId:
                              type: string
                            serviceAccountRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                audiences:
                                  type: array
                                  items:
                                    type: string
                              required:
                                - name
                            resource:
                              type: string
                            subscriptionId:
                              type: string
                            resourceGroupName:
                              type: string
                          required:
                            - role
                            - tenantId
                            - clientId
                            - serviceAccountRef
                        cert:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            path:
                              type: string
                              default: cert
                            vaultRole:
                              type: string
                            clientCert:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                            secretRef:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                name:
                                  type: string
                                namespace:
                                  type: string
                                key:
                                  type: string
                              required:
                                - name
                          required:
                            - clientCert
                            - secretRef
                      description: The way to log in.
                  required:
                    - server
                path:
                  type: string
                  description: The path that issues the credential or certificate.
                method:
                  type: string
                  description: GET, which is the default, POST, PUT or LIST.
                parameters:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  description: The body of a POST or PUT.
                getParameters:
                  type: object
                  additionalProperties:
                    type: array
                    items:
                      type: string
                  description: The query of a GET.
                resultType:
                  type: string
                  enum:
                    - Data
                    - Auth
                    - Raw
                  default: Data
                  description: The part of the response that becomes the keys.
                allowEmptyResponse:
                  type: boolean
                retrySettings:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    maxRetries:
                      type: integer
                    retryInterval:
                      type: string
                  description: "Always exceeded: a failure is retried until it ends."
              required:
                - provider
                - path
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: passwords.generators.external-secrets.io
spec:
  group: generators.external-secrets.io
  scope: Namespaced
  names:
    kind: Password
    plural: passwords
    singular: password
    categories:
      - external-secrets
      - external-secrets-generators
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: The rules for a random password, which the controller makes for an ExternalSecret.
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                length:
                  type: integer
                  default: 24
                digits:
                  type: integer
                  description: The number of digits, by default a quarter of the length.
                symbols:
                  type: integer
                  description: The number of symbols, by default a quarter of the length.
                symbolCharacters:
                  type: string
                noUpper:
                  type: boolean
                  default: false
                allowRepeat:
                  type: boolean
                  default: false
                encoding:
                  type: string
                  enum:
                    - raw
                    - base64
                    - base64url
                    - base32
                    - hex
                  default: raw
                prefix:
                  type: string
                suffix:
                  type: string
                secretKeys:
                  type: array
                  items:
                    type: string
                  description: "The keys, each of which gets its own password. Default: password."
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusterexternalsecrets.external-secrets.io
spec:
  group: external-secrets.io
  scope: Cluster
  names:
    kind: ClusterExternalSecret
    plural: clusterexternalsecrets
    singular: clusterexternalsecret
    shortNames:
      - ces
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Store
          type: string
          jsonPath: .spec.externalSecretSpec.secretStoreRef.name
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: Keeps an ExternalSecret in each of several namespaces.
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                externalSecretName:
                  type: string
                  description: By default the name of this object.
                externalSecretMetadata:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    labels:
                      type: object
                      additionalProperties:
                        type: string
                    annotations:
                      type: object
                      additionalProperties:
                        type: string
                externalSecretSpec:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  description: The spec of each ExternalSecret.
                namespaces:
                  type: array
                  items:
                    type: string
                namespaceSelector:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    matchLabels:
                      type: object
                      additionalProperties:
                        type: string
                    matchExpressions:
                      type: array
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          key:
                            type: string
                          operator:
                            type: string
                            enum:
                              - In
                              - NotIn
                              - Exists
                              - DoesNotExist
                          values:
                            type: array
                            items:
                              type: string
                        required:
                          - key
                          - operator
                namespaceSelectors:
                  type: array
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      matchLabels:
                        type: object
                        additionalProperties:
                          type: string
                      matchExpressions:
                        type: array
                        items:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            key:
                              type: string
                            operator:
                              type: string
                              enum:
                                - In
                                - NotIn
                                - Exists
                                - DoesNotExist
                            values:
                              type: array
                              items:
                                type: string
                          required:
                            - key
                            - operator
                  description: A namespace must match one of these.
                refreshTime:
                  type: string
                  description: Has no effect, because namespaces are watched.
              required:
                - externalSecretSpec
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
    - name: v1beta1
      served: true
      storage: false
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Store
          type: string
          jsonPath: .spec.externalSecretSpec.secretStoreRef.name
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: Keeps an ExternalSecret in each of several namespaces.
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                externalSecretName:
                  type: string
                  description: By default the name of this object.
                externalSecretMetadata:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    labels:
                      type: object
                      additionalProperties:
                        type: string
                    annotations:
                      type: object
                      additionalProperties:
                        type: string
                externalSecretSpec:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  description: The spec of each ExternalSecret.
                namespaces:
                  type: array
                  items:
                    type: string
                namespaceSelector:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    matchLabels:
                      type: object
                      additionalProperties:
                        type: string
                    matchExpressions:
                      type: array
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          key:
                            type: string
                          operator:
                            type: string
                            enum:
                              - In
                              - NotIn
                              - Exists
                              - DoesNotExist
                          values:
                            type: array
                            items:
                              type: string
                        required:
                          - key
                          - operator
                namespaceSelectors:
                  type: array
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      matchLabels:
                        type: object
                        additionalProperties:
                          type: string
                      matchExpressions:
                        type: array
                        items:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            key:
                              type: string
                            operator:
                              type: string
                              enum:
                                - In
                                - NotIn
                                - Exists
                                - DoesNotExist
                            values:
                              type: array
                              items:
                                type: string
                          required:
                            - key
                            - operator
                  description: A namespace must match one of these.
                refreshTime:
                  type: string
                  description: Has no effect, because namespaces are watched.
              required:
                - externalSecretSpec
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: pushsecrets.external-secrets.io
spec:
  group: external-secrets.io
  scope: Namespaced
  names:
    kind: PushSecret
    plural: pushsecrets
    singular: pushsecret
    shortNames:
      - ps
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: Copies a Secret into Strongroom. The store must consent with the annotation strongroom.io/push-paths.
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                secretStoreRefs:
                  type: array
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      kind:
                        type: string
                        enum:
                          - SecretStore
                          - ClusterSecretStore
                        default: SecretStore
                      name:
                        type: string
                      labelSelector:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          matchLabels:
                            type: object
                            additionalProperties:
                              type: string
                          matchExpressions:
                            type: array
                            items:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              properties:
                                key:
                                  type: string
                                operator:
                                  type: string
                                  enum:
                                    - In
                                    - NotIn
                                    - Exists
                                    - DoesNotExist
                                values:
                                  type: array
                                  items:
                                    type: string
                              required:
                                - key
                                - operator
                selector:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    secret:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        name:
                          type: string
                data:
                  type: array
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      match:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          secretKey:
                            type: string
                          remoteRef:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              remoteKey:
                                type: string
                              property:
                                type: string
                            required:
                              - remoteKey
                        required:
                          - remoteRef
                      conversionStrategy:
                        type: string
                        enum:
                          - None
                          - ReverseUnicode
                        default: None
                      metadata:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          apiVersion:
                            type: string
                          kind:
                            type: string
                          spec:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              customMetadata:
                                type: object
                                additionalProperties:
                                  type: string
                              mergePolicy:
                                type: string
                                enum:
                                  - Merge
                                  - Replace
                                default: Merge
                    required:
                      - match
                template:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    engineVersion:
                      type: string
                      enum:
                        - v2
                      default: v2
                    type:
                      type: string
                    mergePolicy:
                      type: string
                      enum:
                        - Replace
                        - Merge
                      default: Replace
                      description: With Merge, the fetched keys stay beside those of the template.
                    metadata:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        labels:
                          type: object
                          additionalProperties:
                            type: string
                        annotations:
                          type: object
                          additionalProperties:
                            type: string
                        finalizers:
                          type: array
                          items:
                            type: string
                    data:
                      type: object
                      additionalProperties:
                        type: string
                    templateFrom:
                      type: array
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          configMap:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              name:
                                type: string
                              items:
                                type: array
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    key:
                                      type: string
                                    templateAs:
                                      type: string
                                      enum:
                                        - Values
                                        - KeysAndValues
                                      default: Values
                                  required:
                                    - key
                            required:
                              - name
                              - items
                          secret:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              name:
                                type: string
                              items:
                                type: array
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    key:
                                      type: string
                                    templateAs:
                                      type: string
                                      enum:
                                        - Values
                                        - KeysAndValues
                                      default: Values
                                  required:
                                    - key
                            required:
                              - name
                              - items
                          literal:
                            type: string
                          target:
                            type: string
                            default: Data
                            description: Data, Annotations or Labels, in any case.
                          valuesDecodingStrategy:
                            type: string
                            enum:
                              - None
                              - Auto
                              - Base64
                              - Base64URL
                            default: None
                refreshInterval:
                  type: string
                  default: 1h
                  description: The time between comparisons with Strongroom.
                updatePolicy:
                  type: string
                  enum:
                    - Replace
                    - IfNotExists
                  default: Replace
                deletionPolicy:
                  type: string
                  enum:
                    - None
                    - Delete
                  default: None
              required:
                - secretStoreRefs
                - selector
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: sealedsecrets.bitnami.com
spec:
  group: bitnami.com
  scope: Namespaced
  names:
    kind: SealedSecret
    plural: sealedsecrets
    singular: sealedsecret
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Synced")].message
        - name: Synced
          type: string
          jsonPath: .status.conditions[?(@.type=="Synced")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: A Secret whose values kubeseal has encrypted for a key in Strongroom.
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                encryptedData:
                  type: object
                  additionalProperties:
                    type: string
                template:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    metadata:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        labels:
                          type: object
                          additionalProperties:
                            type: string
                        annotations:
                          type: object
                          additionalProperties:
                            type: string
                        finalizers:
                          type: array
                          items:
                            type: string
                      nullable: true
                    type:
                      type: string
                    immutable:
                      type: boolean
                    data:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      nullable: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
