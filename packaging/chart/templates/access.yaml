{{- $name := include "etcd.name" . }}
{{- $secrets := list (printf "%s-cluster" $name) }}
{{- $record := lookup "v1" "Secret" .Release.Namespace (first $secrets) }}
{{- if eq .Values.tls.mode "managed" }}
{{- range include "etcd.clients" . | fromJson | keys | sortAlpha }}
{{- $secrets = append $secrets (printf "%s-client-%s" $name .) }}
{{- end }}
{{- else if dig "data" "cas" "" $record }}
{{- /* Helm would delete the clients' Secrets, and a pod with other CAs could not reach the members. */}}
{{- fail (printf "the Secret %s has the CAs of a managed cluster: keep tls.mode=managed, or restore a backup into another release" (first $secrets)) }}
{{- end -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "etcd.metadata" (list . "") | nindent 2 }}
  {{- with .Values.serviceAccountAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "etcd.metadata" (list . "") | nindent 2 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets/scale], resourceNames: [{{ $name }}], verbs: [get]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-clients], verbs: [get]}
  - {apiGroups: [""], resources: [secrets], resourceNames: {{ toJson $secrets }}, verbs: [get, patch]}
  # No cluster begins while a pod beyond the replicas has left a volume.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: [{{ range $ordinal := until 9 }}{{ if $ordinal }}, {{ end }}data-{{ $name }}-{{ $ordinal }}{{ end }}]
    verbs: [get]
  - {apiGroups: [""], resources: [events], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "etcd.metadata" (list . "") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }}}]
---
# The leader puts the cluster's id and its CAs in here. Like the volumes, it outlives the release.
apiVersion: v1
kind: Secret
metadata:
  {{- include "etcd.metadata" (list . "-cluster") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
    {{- /* A forced upgrade empties the Secret. Pods without data must still know that there was a cluster. */}}
    {{- if dig "data" "cluster-id" (dig "metadata" "annotations" "etcd/has-begun" "" $record) $record }}
    etcd/has-begun: "true"
    {{- end }}
