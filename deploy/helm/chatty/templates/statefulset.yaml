{{- $udp := .Values.udp }}
{{- if and (eq $udp.type "LoadBalancer") (not $udp.domain) }}
{{- fail "udp.domain is required with udp.type=LoadBalancer" }}
{{- end }}
{{- if hasKey .Values.env "CHATTY_SECRET" }}
{{- fail "the Jobs would lack env.CHATTY_SECRET; put it into a Secret, and name that in existingSecret" }}
{{- end }}
{{- $template := include "chatty.serverPod" . }}
{{- $hash := $template | fromYaml | toJson | sha256sum | trunc 16 }}
{{- include "chatty.checkRollout" (list . $hash) -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "chatty.name" . }}
  labels: {{- include "chatty.servers" . | nindent 4 }}
  annotations: { chatty/template: {{ quote $hash }} }
spec:
  serviceName: {{ include "chatty.name" . }}-peers
  replicas: {{ .Values.replicas }}
  # No server is ready before the first three have met.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{- include "chatty.servers" . | nindent 6 }}
  template: {{- $template | nindent 4 }}
  volumeClaimTemplates:
    {{- include "chatty.claim" (list "data" .Values.storage) | nindent 4 }}
    {{- if not .Values.backups.existingClaim }}
    {{- include "chatty.claim" (list "backups" .Values.backups) | nindent 4 }}
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "chatty.name" . }}
  labels: {{- include "chatty.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "chatty.servers" . | nindent 6 }}
