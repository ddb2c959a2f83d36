# The nodes in Azure. azd fills in what stands in braces, and applies this with each image that it has built: azure.yaml.
#
# A node displaces ordinary pods from its machine. No class of ours can displace AKS's own pods: the CPU request leaves room for those.
# azd may create this, because infra/cluster.bicep makes its user an administrator of Kubernetes.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: baton-node
value: 1000000
description: Baton's nodes. Each machine must take one.
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: node
  annotations:
    azure.workload.identity/client-id: "{{.Env.BATON_NODE_CLIENT_ID}}"
---
# The vault's secrets, as files named after their settings. A new pod gets the current values; a Kubernetes secret could be stale.
apiVersion: secrets-store.csi.x-k8s.io/v1
kind: SecretProviderClass
metadata:
  name: node
spec:
  provider: azure
  parameters:
    clientID: "{{.Env.BATON_NODE_CLIENT_ID}}"
    keyvaultName: "{{.Env.AZURE_KEY_VAULT_NAME}}"
    tenantId: "{{.Env.AZURE_TENANT_ID}}"
    objects: |
      array:
        - |
          objectName: cluster-secret
          objectAlias: Cluster__Secret
          objectType: secret
        - |
          objectName: alternate-cluster-secret
          objectAlias: Cluster__AlternateSecret
          objectType: secret
        - |
          objectName: client-secret
          objectAlias: Cluster__ClientSecret
          objectType: secret
        - |
          objectName: alternate-client-secret
          objectAlias: Cluster__AlternateClientSecret
          objectType: secret
        - |
          objectName: gateway-secret
          objectAlias: Cluster__GatewaySecret
          objectType: secret
        - |
          objectName: alternate-gateway-secret
          objectAlias: Cluster__AlternateGatewaySecret
          objectType: secret
        - |
          objectName: replication-secret
          objectAlias: Cluster__ReplicationSecret
          objectType: secret
        - |
          objectName: alternate-replication-secret
          objectAlias: Cluster__AlternateReplicationSecret
          objectType: secret
        - |
          objectName: function-key
          objectAlias: ControlPlane__Key
          objectType: secret
        - |
          objectName: node-certificate
          objectAlias: node.pem
          objectType: secret
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: node
spec:
  podSelector:
    matchLabels: { app: node }
  policyTypes: [Ingress, Egress]
  ingress:
    # Other nodes, and what runs outside Kubernetes: gateways, the control plane and the other cluster of a pair. No other pod.
    # A team's networks may have any addresses. The subnet's security group decides which of them get here.
    - from:
        - podSelector:
            matchLabels: { app: node }
        - ipBlock: { cidr: 0.0.0.0/0, except: ["{{.Env.BATON_NODE_SUBNET}}"] }
      ports:
        - { protocol: TCP, port: 7301 }
  egress:
    # Everything but the machine's metadata service, which issues tokens of the machine's identities. An ipBlock matches no pod.
    - to:
        - namespaceSelector: {}
        - ipBlock: { cidr: 0.0.0.0/0, except: [169.254.169.254/32] }
    # With LocalDNS, which AKS may turn on by default, the resolver is on the machine itself. Only a rule without "to" matches that.
    - ports:
        - { protocol: UDP, port: 53 }
        - { protocol: TCP, port: 53 }
---
# Machines are drained one after the other: a node is back before the next one stops.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: node
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: node }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: node
spec:
  replicas: {{.Env.BATON_NODES}}
  serviceName: node
  podManagementPolicy: Parallel
  # An update goes from node to node. Each gets the time to fetch its copies again: its disk goes with the old process.
  minReadySeconds: 30
  # Pods below this ordinal keep their image and settings, even when they are recreated: docs/operate/upgrade.md.
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: {{.Env.BATON_HELD_NODES}}
  selector:
    matchLabels: { app: node }
  template:
    metadata:
      labels:
        app: node
        azure.workload.identity/use: "true"
    spec:
      serviceAccountName: node
      priorityClassName: baton-node
      # The machine's resolver, which also knows the private endpoints. A CoreDNS pod can die with the leader's machine, and then
      # loses lookups during the failover. Nodes call each other by address, and need no name of Kubernetes.
      dnsPolicy: Default
      # 3.5 times Node:DrainTimeoutMs for the hand-over and the checks of its journal, and then its last requests.
      terminationGracePeriodSeconds: 45
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: { app: node }
      securityContext:
        runAsNonRoot: true
        fsGroup: 1654
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: node
          image: "{{.Env.SERVICE_NODE_IMAGE_NAME}}"
          ports:
            - { name: http, containerPort: 7301 }
          env:
            - name: Node__Id
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            - { name: Node__Endpoint, value: "{{.Env.BATON_NODE_SCHEME}}://$(POD_IP):7301" }
            - { name: Wal__WritesPerSecond, value: "{{.Env.BATON_WRITES_PER_SECOND}}" }
            - { name: Wal__PaceMs, value: "{{.Env.BATON_PACE_MS}}" }
            - { name: Wal__LowLatency, value: "{{.Env.BATON_LOW_LATENCY}}" }
            - { name: Metadata__DefaultTopicConfigs, value: "{{.Env.BATON_DEFAULT_TOPIC_CONFIGS}}" }
            # The CSI driver replaces this file when the certificate is renewed, and the node reloads it.
            - { name: Tls__CertificateFile, value: "{{.Env.BATON_NODE_CERTIFICATE_FILE}}" }
            - { name: Tls__Ca, value: "{{.Env.BATON_TLS_TRUSTED}}" }
            - { name: Tls__ServerName, value: "{{.Env.BATON_TLS_SERVER_NAME}}" }
            # Kubernetes says it from 1.35 on. Without it, copies are spread over nodes alone.
            - name: Node__Zone
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            # 24 GiB, below the request for ephemeral storage. The rest of the 64 GiB disk is the system's, and the kubelet's reserve.
            - { name: Replicas__MaxBytes, value: "25769803776" }
            # No acknowledged write depends on a replica. After a crash of the machine, the node truncates torn files and refetches.
            - { name: Replicas__Fsync, value: Never }
            - { name: Node__SecretsFolder, value: /secrets }
            - { name: Cluster__Id, value: "{{.Env.BATON_CLUSTER_ID}}" }
            - { name: Cluster__AcceptClientSecret, value: "{{.Env.BATON_ACCEPT_CLIENT_SECRET}}" }
            - { name: Oidc__Issuer, value: "{{.Env.BATON_OIDC_ISSUER}}" }
            - { name: Oidc__Audience, value: "{{.Env.BATON_OIDC_AUDIENCE}}" }
            - { name: Oidc__Scopes, value: "{{.Env.BATON_OIDC_SCOPES}}" }
            - { name: Oidc__Superusers, value: "{{.Env.BATON_OIDC_SUPERUSERS}}" }
            - { name: ControlPlane__Url, value: "{{.Env.BATON_CONTROL_PLANE_URL}}" }
            - { name: Storage__BlobServiceUri, value: "{{.Env.BATON_BLOB_URL}}" }
            - { name: Storage__TableServiceUri, value: "{{.Env.BATON_TABLE_URL}}" }
            - { name: ServiceBusConnection__fullyQualifiedNamespace, value: "{{.Env.BATON_QUEUES_HOST}}" }
            - { name: APPLICATIONINSIGHTS_CONNECTION_STRING, value: "{{.Env.BATON_APPLICATION_INSIGHTS}}" }
            - { name: AzureMonitor__PerChannelMetrics, value: "{{.Env.BATON_CHANNEL_METRICS}}" }
          resources:
            # Two cores leave 1900m for pods, and the machine that is ready first can get all of AKS's own, over half of that.
            # The request is no limit: a node uses every core that is idle.
            requests: { cpu: 250m, memory: 3Gi, ephemeral-storage: 28Gi }
            limits: { memory: 5Gi }
          # Ready once it has joined, so that a release that cannot join stops the rollout at its first node.
          readinessProbe:
            httpGet: { path: /ready, port: http, scheme: "{{.Env.BATON_NODE_SCHEME}}" }
            periodSeconds: 5
          # A node that does not answer for a minute is started anew. Others lead its channels long before.
          livenessProbe:
            httpGet: { path: /health, port: http, scheme: "{{.Env.BATON_NODE_SCHEME}}" }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: replicas, mountPath: /home/app/replicas }
            - { name: secrets, mountPath: /secrets, readOnly: true }
      volumes:
        # On the machine's own disk.
        - name: replicas
          emptyDir: {}
        - name: secrets
          csi:
            driver: secrets-store.csi.k8s.io
            readOnly: true
            volumeAttributes: { secretProviderClass: node }
