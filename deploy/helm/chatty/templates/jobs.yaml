{{- $name := include "chatty.name" . }}
{{- if and .Release.IsInstall .Values.create }}
# Only this Job lets servers create a chat, so they never do that after losing their volumes.
# It is not a hook, because `--wait` would run that only once the servers are ready.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-create
  labels: {{- include "chatty.labels" . | nindent 4 }}
spec:
  {{- include "chatty.job" (list . (list "create" "--limit=1h")) | nindent 2 }}
---
{{- end }}
# A rollback doesn't know the current size, so this names every pod that the schema allows beyond `replicas`.
{{- $arguments := list "scale-down" "--limit=4min" }}
{{- range untilStep (int .Values.replicas) 9 1 }}
{{- $arguments = append $arguments (printf "%s-%d.%s" $name . (include "chatty.peerDomain" $)) }}
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-scale-down
  labels: {{- include "chatty.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  {{- include "chatty.job" (list . $arguments) | nindent 2 }}
