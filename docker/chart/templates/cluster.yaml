{{- if .Values.cluster.enabled }}
{{- $cluster := .Values.cluster }}
{{- if not $cluster.tier2 }}{{ fail "cluster.tier2 is missing: set it to the shared long-term storage, such as s3://BUCKET/PREFIX?region=REGION" }}{{ end }}
{{- if gt (len .Release.Name) 42 }}{{ fail "the release name is too long for the cluster's pod names: use at most 42 characters" }}{{ end }}
{{- if eq (include "security" .) "open" }}{{ fail "settings.security is open, but the chart's cluster uses certificates: set it to on, tls or proxy" }}{{ end }}
{{- /* These guards also apply while the hooks in checks.yaml are off, but lookup finds nothing under helm template. */}}
{{- if .Release.IsUpgrade }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-zookeeper" .Release.Name) }}
{{- if ne (int .spec.replicas) (int $cluster.zookeeper.servers) }}
{{- fail (printf "cluster.zookeeper.servers must stay %d: new servers without data could outvote the others" (int .spec.replicas)) }}
{{- end }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-bookie" .Release.Name) }}
{{- if lt (int $cluster.bookies.count) (sub .spec.replicas 1) }}
{{- fail "two bookies may have the only copies of some data: lower cluster.bookies.count by one, and then run headrace cluster recover" }}
{{- end }}
{{- end }}
{{- end }}
{{- if lt (int $cluster.bookies.count) (int (first (splitList "/" $cluster.copies))) }}
{{- fail (printf "cluster.bookies.count is %d, which is too few to write with cluster.copies=%s: add bookies" (int $cluster.bookies.count) $cluster.copies) }}
{{- end }}
{{- $ensemble := list }}
{{- range $i := until (int $cluster.zookeeper.servers) }}
{{- $host := printf "%s-zookeeper-%d" $.Release.Name $i }}
{{- $ensemble = append $ensemble (printf "%d=%s:2888:3888" (add1 $i) $host) }}
{{- end }}
{{- $security := dict "HEADRACE_SECURITY" "on" "HEADRACE_CLUSTER_CERTIFICATE" "/security/cluster.pem" }}
{{- $client := merge (dict "HEADRACE_ZOOKEEPER" (include "zookeeper" .)) $security }}
# The API server rejects a change, so even manifests that are applied without hooks cannot add voters that have no data.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-zookeeper
immutable: true
data:
  servers: {{ join "," $ensemble | quote }}
---
{{- /* The server ID is the pod ordinal plus 1. The ConfigMap keeps ZooKeeper's own format, because it cannot change. */}}
{{- $members := "$(sed -E 's/[0-9]+=|:2888:3888//g' <<<$ENSEMBLE)" }}
{{- $start := printf "exec headrace server --roles zookeeper --data . --member-id $((${POD##*-} + 1)) --members %s" $members }}
{{- /* The port opens before the server joins the ensemble. Replacing the next server at that point would lose quorum. */}}
{{- $joined := "openssl s_client -quiet -cert /security/cluster.pem -connect $POD:2181 <<<srvr 2>&1 | grep Mode:" }}
{{- $probe := dict "exec" (dict "command" (list "bash" "-c" $joined)) "periodSeconds" 5 "timeoutSeconds" 5 }}
{{ include "pods" (dict "root" . "part" "zookeeper" "count" $cluster.zookeeper.servers "command" (list $start)
    "environment" $security "container" (dict "command" (list "bash" "-c") "readinessProbe" $probe)
    "own" $cluster.zookeeper) }}
---
{{- /* Updates and evictions continue once the bookie has verified its ledgers. */}}
{{- $verified := "curl -fsSk https://127.0.0.1:3180/health/ready" }}
{{- $probe = dict "exec" (dict "command" (list "bash" "-c" $verified)) "periodSeconds" 5 "timeoutSeconds" 5 }}
{{ include "pods" (dict "root" . "part" "bookie" "count" $cluster.bookies.count
    "command" (list "server" "--roles" "bookie" "--data" "." "--host" "0.0.0.0" "--advertised-host" "$(POD)")
    "environment" $client "container" (dict "readinessProbe" $probe)
    "own" $cluster.bookies) }}
---
{{- $command := list "server" "--data" "." "--node" "$(POD)" "--host" "0.0.0.0" "--bookies" $cluster.copies "--tier2" $cluster.tier2
    "--advertised-host" (printf "$(POD).%s" (include "domain" .)) "--advertised-bus" "$(POD):5702" }}
{{- range $kind, $count := $cluster.partitions }}
{{- if $count }}{{ $command = concat $command (list (printf "--%s-partitions" $kind) (toString (int $count))) }}{{ end }}
{{- end }}
{{- $container := include "health" . | fromYaml }}
{{- /* Services briefly keep routing to a deleted pod, and the Pravega client backs off for a long time after a refused connection. */}}
{{- $_ := set $container "lifecycle" (dict "preStop" (dict "exec" (dict "command" (list "sleep" "5")))) }}
{{- with $cluster.tier2Secret }}{{ $_ := set $container "envFrom" (list (dict "secretRef" (dict "name" .))) }}{{ end }}
{{- $environment := merge (dict "HEADRACE_SECURITY" (include "security" .) "HEADRACE_INTERNAL_HOST" "$(POD)") $client }}
{{ include "pods" (dict "root" . "part" "node" "count" $cluster.nodes.count "command" $command "environment" $environment
    "container" $container "own" $cluster.nodes) }}
{{- range $part := list "zookeeper" "bookie" "node" }}
---
# Ensures that Kubernetes nodes are drained one at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $.Release.Name }}-{{ $part }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: {{ $.Release.Name }}, part: {{ $part }}}
{{- end }}
{{- end }}
