# A single server or a cluster, for clients inside or outside Kubernetes. See docs/operations/kubernetes.md to install and upgrade.
#
# Every build lints the chart, renders all templates and validates every manifest field. docker/test runs the single-server pod with its
# security context and volumes. docker/test helm runs a server and a cluster in Kubernetes 1.34 on three test hosts. Not tested: cloud
# storage classes, load balancers and DNS, and architectures other than x86-64.

# Build the image with docker/Dockerfile and push it to a registry that your nodes can reach.
image: headrace
imagePullPolicy: IfNotPresent

# JVM options. Heap and direct memory follow the memory limits below. Explicit sizes must fit within them.
javaOptions: ""

# The single server, used unless cluster.enabled is set. It generates its certificate and admin account; see "helm get notes".
server:
  disk: 20Gi
  resources:
    requests: {cpu: "1", memory: 3Gi}
    limits: {memory: 3Gi}

cluster:
  enabled: false
  # The Secret that holds the cluster certificate, accounts and keys.
  secret: headrace-security
  # Long-term storage, reachable from all nodes: s3://BUCKET/PREFIX?region=REGION, hdfs://…
  tier2: ""
  # A Secret with environment variables for the nodes, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Not needed if serviceAccount has
  # a role.
  tier2Secret: ""
  # Per-component images allow upgrading one component at a time; see docs/operations/kubernetes.md.
  zookeeper: {servers: 3, image: "", disk: 5Gi, resources: {requests: {cpu: 250m, memory: 2Gi}, limits: {memory: 2Gi}}}
  bookies: {count: 3, image: "", disk: 100Gi, resources: {requests: {cpu: "1", memory: 3Gi}, limits: {memory: 3Gi}}}
  nodes: {count: 3, disk: 20Gi, resources: {requests: {cpu: "1", memory: 3Gi}, limits: {memory: 3Gi}}}
  # Ensemble size, write quorum and ack quorum. With four or more bookies, use 3/3/2.
  copies: 2/2/2
  # Partition counts, fixed at the first start. 0 keeps those of an existing cluster, and gives a new one 256 and 16.
  partitions: {segments: 0, streams: 0}
  # The zone of each bookie, used to spread replicas across zones: headrace-bookie-0=a,…
  racks: ""
  # With OnDelete, an upgrade restarts no pod, so that you can check headrace cluster safe-to-stop before deleting each one.
  updateStrategy: RollingUpdate
  # Each component's pods are spread across zones and machines. With DoNotSchedule, a pod that would violate this stays pending, and every
  # machine needs a zone label.
  whenUnsatisfiable: ScheduleAnyway

# If empty, the default storage class is used.
storageClass: ""

# A service account with a role that grants S3 access.
serviceAccount: ""

# External access. Each server gets a load balancer and a name in this domain: headrace-0.DOMAIN, or headrace-bootstrap.DOMAIN,
# headrace-node-0.DOMAIN and so on. Create the DNS records manually or with external-dns. The names must also resolve from pods, and a
# cluster's certificate must include them.
outside:
  domain: ""
  # If false, the load balancers are created but not yet advertised to clients.
  advertised: true
  # Networks allowed to connect; include the pod network. If empty, all are allowed.
  sources: []
  # Load balancer annotations. Most clouds create public load balancers by default.
  annotations: {}
