# One server, or a cluster, for programs in the same Kubernetes cluster or outside. docs/operations/kubernetes.md says how to start and upgrade them.
#
# Each build checks the chart: Helm's lint, all templates, and every field of the manifests. docker/test runs the pod of one server with
# its rights and volumes. docker/test helm runs a server and a cluster in Kubernetes 1.34 on three test hosts. Untested are the storage
# classes, load balancers and name servers of clouds, and processors other than x86-64.

# Build it with docker/Dockerfile, and push it to where your nodes find it.
image: headrace
imagePullPolicy: IfNotPresent

# Java's options: heap and direct memory have 1 GiB each, and memory below must fit.
javaOptions: ""

# Without a cluster: a single server. It makes its certificate and an administrator by itself; the notes of the release say where.
server:
  disk: 20Gi
  resources:
    requests: {cpu: "1", memory: 3Gi}
    limits: {memory: 3Gi}

cluster:
  enabled: false
  # The secret with its certificate, accounts and keys.
  secret: headrace-security
  # Long-term storage, which all nodes reach: s3://BUCKET/PREFIX?region=REGION, hdfs://…
  tier2: ""
  # A secret with variables for the nodes, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, unless serviceAccount has a role.
  tier2Secret: ""
  # An image of their own is for upgrades, which replace one part after the other: see docs/operations/kubernetes.md.
  zookeeper: {servers: 3, image: "", disk: 5Gi, resources: {requests: {cpu: 250m, memory: 2Gi}, limits: {memory: 2Gi}}}
  bookies: {count: 3, image: "", disk: 100Gi, resources: {requests: {cpu: "1", memory: 3Gi}, limits: {memory: 3Gi}}}
  nodes: {count: 3, disk: 20Gi, resources: {requests: {cpu: "1", memory: 3Gi}, limits: {memory: 3Gi}}}
  # Ensemble, copies, and copies that are synced before a write is acknowledged. With four bookies or more: 3/3/2.
  copies: 2/2/2
  # The zone of each bookie, so that copies are in different ones: headrace-bookie-0=a,…
  racks: ""
  # Pods of one part are spread over zones and machines. DoNotSchedule: one that cannot be waits; all machines then need a zone.
  whenUnsatisfiable: ScheduleAnyway

# Empty: the class that Kubernetes takes by itself.
storageClass: ""

# For the rights on S3: a service account with a role.
serviceAccount: ""

# For clients outside: each server gets a load balancer, and a name in this domain: headrace-0.DOMAIN, or headrace-bootstrap.DOMAIN,
# headrace-node-0.DOMAIN and so on. The names are set by external-dns, or by you. Pods must find them, too; a cluster's certificate must
# have them.
outside:
  domain: ""
  # false: there are load balancers, but servers do not send clients to them yet.
  advertised: true
  # Networks that may connect, that of the pods among them. Empty: all.
  sources: []
  # Of the load balancers: in most clouds they are public, unless an annotation says otherwise.
  annotations: {}
