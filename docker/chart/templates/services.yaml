# Headless Service required by the StatefulSets. Do not use its DNS names: their addresses change when a pod is replaced, and clients cache
# the old address for 30 seconds.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: {{ .Release.Name }}}
{{- $clients := dict "controller" 9090 "store" 12345 "http" 10081 }}
{{- if .Values.cluster.enabled }}
{{- range $i := until (int .Values.cluster.zookeeper.servers) }}
{{ include "service" (dict "root" $ "pod" (printf "zookeeper-%d" $i) "ports" (dict "client" 2181 "quorum" 2888 "election" 3888)) }}
{{- end }}
{{- range $i := until (int .Values.cluster.bookies.count) }}
{{ include "service" (dict "root" $ "pod" (printf "bookie-%d" $i) "ports" (dict "bookie" 3181)) }}
{{- end }}
{{- range $i := until (int .Values.cluster.nodes.count) }}
{{ include "service" (dict "root" $ "pod" (printf "node-%d" $i) "ports" (merge (dict "bus" 5702) $clients)) }}
{{- if $.Values.outside.domain }}
{{ include "service" (dict "root" $ "pod" (printf "node-%d" $i) "ports" $clients "outside" true) }}
{{- end }}
{{- end }}
{{- $bootstrap := dict "root" . "ports" (omit $clients "store") }}
{{ include "service" $bootstrap }}
{{- if .Values.outside.domain }}
{{ include "service" (merge (dict "outside" true) $bootstrap) }}
{{- end }}
{{- else }}
{{ include "service" (dict "root" . "pod" "0" "ports" $clients) }}
{{- if .Values.outside.domain }}
{{ include "service" (dict "root" . "pod" "0" "ports" $clients "outside" true) }}
{{- end }}
{{- end }}
