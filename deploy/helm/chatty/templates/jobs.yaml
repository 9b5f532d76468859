{{- $name := include "chatty.name" . }}
{{- if and .Release.IsInstall .Values.create }}
# A rollback to this revision runs the Job again, with the same deadline. It is here because a Job can't be changed.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-create
  labels: {{- include "chatty.labels" . | nindent 4 }}
data:
  UNTIL: {{ add (now | unixEpoch) (.Values.createSeconds | default 3600) | quote }}
---
{{- $arguments := list "create" "--limit=1h" "--until=$(UNTIL)" (printf "--set=limits.cluster_files_size=%s" (include "chatty.fileLimit" .)) }}
{{- if eq .Values.udp.type "None" }}
{{- $arguments = append $arguments "--set=calls=no" }}
{{- end }}
# Only this Job lets servers create a chat, so they never do that after losing their volumes.
# It is not a hook, because `--wait` would run that only once the servers are ready.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-create
  labels: {{- include "chatty.labels" . | nindent 4 }}
spec:
  {{- include "chatty.job" (list . $arguments) | nindent 2 }}
          envFrom: [{ configMapRef: { name: {{ $name }}-create } }]
---
{{- end }}
# A rollback doesn't know the current size, so this names every pod that the schema allows beyond `replicas`.
{{- $arguments := list "scale-down" "--limit=4min" }}
{{- range untilStep (int .Values.replicas) 9 1 }}
{{- $arguments = append $arguments (printf "%s-%d.%s" $name . (include "chatty.peerDomain" $)) }}
{{- end }}
{{- $spec := include "chatty.job" (list . $arguments) }}
apiVersion: batch/v1
kind: Job
metadata:
  # `kubectl apply` treats a hook as an ordinary Job, which can't be changed.
  name: {{ $name }}-scale-down-{{ sha256sum $spec | trunc 8 }}
  labels: {{- include "chatty.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  # One that can't start must not remove servers much later.
  activeDeadlineSeconds: 600
  ttlSecondsAfterFinished: 3600
  {{- $spec | nindent 2 }}
