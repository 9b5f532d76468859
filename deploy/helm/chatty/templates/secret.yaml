{{- if not .Values.existingSecret }}
{{- $old := lookup "v1" "Secret" .Release.Namespace (include "chatty.name" .) -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "chatty.name" . }}
  labels: {{- include "chatty.labels" . | nindent 4 }}
data:
  secret: {{ dig "data" "secret" (randAlphaNum 48 | b64enc) $old | quote }}
{{- end }}
