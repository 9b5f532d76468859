{{- if .Values.ingress.enabled }}
{{- $name := include "chatty.name" . }}
{{- $services := dict .Values.host $name }}
{{- range until (int .Values.replicas) }}
{{- $_ := set $services (printf "%s-%d.%s" $name . (include "chatty.serverDomain" $)) (printf "%s-%d" $name .) }}
{{- end -}}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  labels: {{- include "chatty.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.ingress.annotations }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - secretName: {{ .Values.ingress.tlsSecret | default (printf "%s-tls" $name) | quote }}
      hosts: {{ keys $services | sortAlpha | toJson }}
  rules:
    {{- range $host, $service := $services }}
    - host: {{ $host }}
      http:
        paths:
          - { path: /, pathType: Prefix, backend: { service: { name: {{ $service }}, port: { name: http } } } }
    {{- end }}
{{- end }}
