{{/* The access control mode of the servers. */}}
{{- define "security" -}}
{{- $mode := get .Values.settings "security" | toString | default "on" }}
{{- /* YAML reads an unquoted "on" as true. */}}
{{- eq $mode "true" | ternary "on" $mode }}
{{- end }}

{{/* The protocol of the HTTP port. */}}
{{- define "scheme" -}}
{{ has (include "security" .) (list "on" "tls") | ternary "HTTPS" "HTTP" }}
{{- end }}

{{/* Validates a map of settings and renders it as environment variables, so that a change replaces the pods. Arguments: root, part,
     settings. */}}
{{- define "settings" -}}
{{- $values := .root.Values }}
{{- $fixed := dict "data" "use disk and storageClass" "advertised-host" "use outside.domain" }}
{{- range list "host" "controller-port" "store-port" "http-port" "bus-port" "bookie-port" "bookie-http-port" "advertised-bus" "internal-host" "node" "zookeeper"
    "members" "member-id" "roles" }}
{{- $_ := set $fixed . "remove it, because the Services depend on it" }}
{{- end }}
{{- if .part }}
{{- $_ := merge $fixed (dict "tier2" "use cluster.tier2" "bookies" "use cluster.copies"
    "segments-partitions" "use cluster.partitions" "streams-partitions" "use cluster.partitions" "zone" "use cluster.zoneLabel"
    "cluster-certificate" "use cluster.secret" "cluster-trust" "use cluster.secret") }}
{{- end }}
{{- if ne .part "bookie" }}{{ $_ := set $fixed "bookie-timeout" "use cluster.bookies.settings" }}{{ end }}
{{- if and $values.ingress.enabled (not (has .part (list "bookie" "zookeeper"))) (not (get .settings "http-proxy-passwords")) }}
- {name: HEADRACE_HTTP_PROXY_PASSWORDS, value: deny}
{{- end }}
{{- range $name, $value := omit .settings "security" }}
{{- if not (has $name ($.root.Files.Lines "settings.txt")) }}
{{- fail (printf "unknown setting %q: headrace config lists all settings" $name) }}
{{- end }}
{{- with get $fixed $name }}{{ fail (printf "the chart manages the setting %q: %s" $name .) }}{{ end }}
{{- /* Large numbers would otherwise be printed with an exponent. */}}
{{- $text := kindIs "string" $value | ternary $value (toJson $value) }}
{{- if and (eq (dir $text) "/etc/headrace") (not (hasKey $values.files (base $text))) }}
{{- fail (printf "the setting %q names %s, which does not exist: add %q to files" $name $text (base $text)) }}
{{- end }}
{{- if not (kindIs "invalid" $value) }}
- {name: HEADRACE_{{ $name | upper | replace "-" "_" }}, value: {{ $text | quote }}}
{{- end }}
{{- end }}
{{- end }}
