{{- if .Values.serviceMonitor.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "chatty.name" . }}
  labels: {{ merge (include "chatty.labels" . | fromYaml) .Values.serviceMonitor.labels | toJson }}
spec:
  # The alert rules select job="chatty".
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "chatty.servers" . | nindent 6 }}
  endpoints: [{ port: monitoring }]
{{- end }}
