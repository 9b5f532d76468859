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

{{/* It takes the root and a component. The labels that selectors use can't be overridden. */}}
{{- define "chatty.podLabels" -}}
{{- $own := set (include "chatty.labels" (first .) | fromYaml) "app.kubernetes.io/component" (last .) }}
{{- merge $own ((first .).Values.podLabels | default dict) | toJson }}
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

{{/* With `--reuse-values`, the values that the previous chart lacked are not set at all. */}}
{{- define "chatty.pod" -}}
# A Service named chatty would add variables that the server refuses.
enableServiceLinks: false
automountServiceAccountToken: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .Values.podSecurityContext }}
securityContext: {{ toJson . }}
{{- else }}
securityContext:
  runAsNonRoot: true
  runAsUser: 7400
  runAsGroup: 7400
  fsGroup: 7400
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- end }}
{{- end }}

{{- define "chatty.container" -}}
name: chatty
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
resources: {{ toJson .Values.resources }}
terminationMessagePolicy: FallbackToLogsOnError
{{- with .Values.securityContext }}
securityContext: {{ toJson . }}
{{- else }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}
{{- end }}

{{/* The spec of a Job. It takes the root and the arguments of chatty-server. */}}
{{- define "chatty.job" -}}
{{- $root := first . -}}
backoffLimit: 0
template:
  metadata:
    labels: {{ include "chatty.podLabels" (list $root "job") }}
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

{{/* Half of the data volume, up to the usual limit of 50 GB. */}}
{{- define "chatty.fileLimit" -}}
{{- $size := .Values.storage.size }}
{{- $unit := get (dict "M" 1 "G" 1000 "T" 1000000) (regexFind "[MGT]" $size) }}
{{- min 50000 (mulf (regexFind "[0-9.]+" $size) $unit 0.5 | int) }}MB
{{- end }}

{{/*
Kubernetes would take a second pod down while one is down (kubernetes/kubernetes#96218). This takes the root and the hash of
the new pod template. It allows what may be a repair: correcting an unfinished rollout, or a cluster without a majority.
*/}}
{{- define "chatty.checkRollout" -}}
{{- $root := first . }}
{{- $old := lookup "apps/v1" "StatefulSet" $root.Release.Namespace (include "chatty.name" $root) }}
{{- $wanted := dig "spec" "replicas" 0 $old | int }}
{{- $ready := dig "status" "readyReplicas" 0 $old | int }}
{{- $restarts := ne (dig "metadata" "annotations" "chatty/template" "" $old) (last .) }}
{{- $isFinished := eq (dig "status" "updatedReplicas" 0 $old | int) $wanted }}
{{- if and $restarts $isFinished (lt $ready $wanted) (gt (mul $ready 2) $wanted) (not $root.Values.upgradeWhileDegraded) }}
{{- fail (printf "only %d of %d servers are ready, and this upgrade would restart those too; repair the others first, or set upgradeWhileDegraded=true" $ready $wanted) }}
{{- end }}
{{- end }}
