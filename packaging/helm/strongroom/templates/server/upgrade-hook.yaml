{{- /*
The charts up to 0.5.0 rendered the certificate and the CA. This hook marks their secrets before Helm, Argo CD or Flux would
delete them. It needs only Node, so the image of an earlier release can run it.
*/ -}}
{{- define "strongroom.keep.script" -}}
const [namespace, name, body] = process.argv.slice(1);
const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
const folder = "/var/run/secrets/kubernetes.io/serviceaccount/";
const headers = { authorization: "Bearer " + fs.readFileSync(folder + "token"), "content-type": "application/merge-patch+json" };
for (const secret of [name, name + "-ca"]) {
  const path = `/api/v1/namespaces/${namespace}/secrets/${secret}`;
  https.request({ method: "PATCH", host, port, path, headers, ca: fs.readFileSync(folder + "ca.crt") }, (response) => {
    assert([200, 404].includes(response.resume().statusCode), `Cannot mark the secret ${secret}: status ${response.statusCode}`);
  }).end(body);
}
{{- end -}}

{{- if include "strongroom.issuesCertificate" . }}
{{- $part := dict "root" . "part" "keep" }}
{{- $name := include "strongroom.tlsSecret" . }}
{{- $labels := dict "app.kubernetes.io/instance" nil "strongroom.io/release" .Release.Name }}
{{- $marks := dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Prune=false" "argocd.argoproj.io/compare-options" "IgnoreExtraneous" }}
{{- $patch := dict "metadata" (dict "labels" $labels "annotations" $marks) | toJson }}
{{- $program := dict "command" (list "node" "-e" (include "strongroom.keep.script" .) .Release.Namespace $name $patch) }}
{{- $rules := printf `- { apiGroups: [""], resources: [secrets], resourceNames: [%s, %s-ca], verbs: [patch] }` $name $name }}
{{- $grant := include "strongroom.part.grant" (merge (dict "namespace" .Release.Namespace "rules" $rules) $part) }}
{{- $hook := "\nmetadata:\n  annotations: { helm.sh/hook: pre-upgrade, helm.sh/hook-weight: '%d', helm.sh/hook-delete-policy: 'before-hook-creation,hook-succeeded,hook-failed' }" }}
{{ print (include "strongroom.part.account" $part) $grant | replace "\nmetadata:" (printf $hook 0) }}
---
{{ include "strongroom.job" (merge (dict "program" $program "retries" 6) $part) | replace "\nmetadata:" (printf $hook 1) }}
{{- end }}
