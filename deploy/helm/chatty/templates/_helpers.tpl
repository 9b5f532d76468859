{{/* A pod's name is also its server's, which has at most 32 characters. */}}
{{- define "chatty.name" -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,29}$" .Release.Name) }}
{{- fail "the release's name must start with a letter, and have at most 30 of a-z, 0-9 and '-'" }}
{{- end }}
{{- .Release.Name }}
{{- end }}

{{- define "chatty.labels" -}}
app.kubernetes.io/name: chatty
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "chatty.servers" -}}
{{ include "chatty.labels" . }}
app.kubernetes.io/component: server
{{- end }}

{{- define "chatty.serverDomain" -}}
{{ .Values.serverDomain | default .Values.host }}
{{- end }}

{{- define "chatty.peerDomain" -}}
{{ include "chatty.name" . }}-peers.{{ .Release.Namespace }}.svc
{{- end }}

{{/* The variables of every container. Only the first three servers are listed, so that scaling restarts no pod. */}}
{{- define "chatty.peerVariables" -}}
{{- $peers := list }}
{{- range until (int (min 3 .Values.replicas)) }}
{{- $peers = append $peers (printf "%s-%d.%s" (include "chatty.name" $) . (include "chatty.peerDomain" $)) }}
{{- end -}}
- name: CHATTY_PEERS
  value: {{ join "," $peers }}
- name: CHATTY_SECRET
  valueFrom:
    secretKeyRef: { name: {{ .Values.existingSecret | default (include "chatty.name" .) | quote }}, key: secret }
{{- end }}

{{- define "chatty.pod" -}}
# A Service named chatty would add variables that the server refuses.
enableServiceLinks: false
automountServiceAccountToken: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
securityContext:
  runAsNonRoot: true
  runAsUser: 7400
  runAsGroup: 7400
  fsGroup: 7400
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- end }}

{{- define "chatty.container" -}}
name: chatty
image: {{ printf "%s:%s" .Values.image.repository .Values.image.tag | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
resources: {{ toJson .Values.resources }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* The spec of a Job. It takes the root and the arguments of chatty-server. */}}
{{- define "chatty.job" -}}
{{- $root := first . -}}
backoffLimit: 0
template:
  metadata:
    labels:
      {{- include "chatty.labels" $root | nindent 6 }}
      app.kubernetes.io/component: job
    annotations: {{ toJson $root.Values.podAnnotations }}
  spec:
    restartPolicy: Never
    {{- include "chatty.pod" $root | nindent 4 }}
    containers:
      - {{- include "chatty.container" $root | nindent 8 }}
        args: {{ toJson (last .) }}
        env:
          {{- include "chatty.peerVariables" $root | nindent 10 }}
{{- end }}

{{/* A volume claim template. It takes a name and its values. */}}
{{- define "chatty.claim" -}}
- metadata: { name: {{ first . }} }
  spec:
    accessModes: [ReadWriteOnce]
    {{- with (last .).className }}
    storageClassName: {{ quote . }}
    {{- end }}
    resources:
      requests: { storage: {{ (last .).size }} }
{{- end }}
