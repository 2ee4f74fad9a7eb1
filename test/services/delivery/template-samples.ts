/** Templates in the forms that applications use, and the secrets that they read. */

/** The data of each secret in the KV engine `secret/`, as JSON text so that numbers keep their digits. */
export const SECRETS: Readonly<Record<string, string>> = {
  "app/db": String.raw`{"username":"app","password":"p@ss w/o\"rd<&>$'","host":"db.internal","port":5432,"ssl":true}`,
  "app/api": '{"api-key":"k-123","empty":"","hosts":"a.example, b.example,c.example","timeout":"30"}',
  "app/nested": `{"servers":[{"name":"a","weight":1},{"name":"b","weight":2.5}],"tags":["x","y"],"none":null,
    "limits":{"cpu":"500m","memory":{"max":1024}},"empty":{},"list":[]}`,
  "app/numbers":
    '{"big":12345678901234567890,"id":9007199254740993,"price":1.50,"tiny":1e-7,"million":1000000,"zero":0}',
  "app/unicode": String.raw`{"größe":"straße","名前":"東京","emoji":"🔑 key","lines":"a\r\nb\tc\u2028","\uffee":"1","😀":"2"}`,
  "app/yaml": String.raw`{"a10":"yes","a2":"007","date":"2030-01-02","colon":"a: b","text":"one\ntwo\n","null":"~",
    "long":"${"several words in a row ".repeat(8)}end"}`,
  "app/encoded": String.raw`{"keystore":"/u3+7QAAAAIAgP/DKA==","json":"{\"id\":1234567,\"to\":{\"b\":[1,2]}}","yaml":"a: [1, on]\nb: c"}`,
  "app/odd": '{"__proto__":"a","constructor":"b","db/host":"h","db/port":"1"}',
  "team/alpha": '{"token":"a"}',
  "team/beta": '{"token":"b","extra":"c"}',
  "team/sub/gamma": '{"token":"g"}',
  "database/x": '{"name":"starts with data"}',
};

const kv = (name: string, body: string): string => `{{ with secret "secret/data/app/${name}" }}${body}{{ end }}`;
const data = (name: string, body: string): string => kv(name, `{{ with .Data.data }}${body}{{ end }}`);
const lines = (...parts: readonly string[]): string => `${parts.join("\n")}\n`;

export const TEMPLATES: Readonly<Record<string, string>> = {
  "one-value": kv("db", "{{ .Data.data.password }}"),
  "env-file": lines(
    '{{- with secret "secret/app/db" -}}',
    "DB_USER={{ .Data.data.username }}",
    "DB_PORT={{ .Data.data.port }}",
    "{{- end }}",
  ),
  "env-range": kv("db", "{{ range $key, $value := .Data.data }}{{ $key | toUpper }}={{ $value }}\n{{ end }}"),
  "env-quoted": kv(
    "api",
    '{{ range $k, $v := .Data.data }}export {{ $k | replaceAll "-" "_" | toUpper }}={{ printf "%q" $v }}\n{{ end }}',
  ),
  "shell-quoted": data("db", `PASSWORD={{ .password | replaceAll "'" "'\\\\''" | sprig_squote }}`),
  "injector-default":
    '{{ with secret "secret/app/db" }}{{ range $k, $v := .Data }}{{ $k }}: {{ $v }}\n{{ end }}{{ end }}',
  properties: data(
    "db",
    lines(
      "spring.datasource.url=jdbc:postgresql://{{ .host }}:{{ .port }}/app?ssl={{ .ssl }}",
      "spring.datasource.username={{ .username }}",
    ),
  ),
  "connection-url": data("db", "postgres://{{ .username }}:{{ .password | urlquery }}@{{ .host }}:{{ .port }}/app"),
  pgpass: data("db", '{{ printf "%s:%v:*:%s:%s" .host .port .username .password }}'),
  ini: data("nested", "{{ range .servers }}[{{ .name }}]\nweight = {{ .weight }}\n\n{{ end }}"),
  xml: data("db", '<server user="{{ .username }}"><password>{{ html .password }}</password></server>'),
  javascript: data("db", "const password = '{{ js .password }}';"),
  "docker-config": data(
    "db",
    '{"auths":{"{{ .host }}":{"auth":"{{ printf "%s:%s" .username .password | base64Encode }}"}}}',
  ),
  json: kv("db", "{{ .Data.data | toJSON }}"),
  "json-pretty": kv("nested", "{{ .Data.data | toJSONPretty }}"),
  "json-unescaped": kv("db", "{{ .Data.data | toUnescapedJSON }}\n{{ .Data.data | toUnescapedJSONPretty }}"),
  "json-commas": data(
    "api",
    '{ {{- $first := true }}{{ range $k, $v := . }}{{ if $first }}{{ $first = false }}{{ else }},{{ end }}"{{ $k }}":{{ toJSON $v }}{{ end -}} }',
  ),
  "json-inside": data(
    "encoded",
    '{{ with .json | parseJSON }}{{ .id }} {{ printf "%.0f" .id }} {{ .to.b }} {{ toJSON . }}{{ end }}',
  ),
  yaml: kv("nested", "{{ .Data.data | toYAML }}"),
  "yaml-quoting": kv("yaml", "{{ .Data.data | toYAML }}"),
  "yaml-indented": kv("db", "database:\n{{ .Data.data | toYAML | indent 2 }}\n"),
  "yaml-inside": data("encoded", "{{ range $k, $v := .yaml | parseYAML }}{{ $k }}={{ $v }};{{ end }}"),
  toml: kv("nested", "{{ .Data.data | toTOML }}"),
  "kubernetes-secret": data(
    "api",
    "data:\n{{- range $k, $v := . }}\n  {{ $k }}: {{ $v | sprig_b64enc | sprig_quote }}\n{{- end }}\n",
  ),
  folder: '{{ range secrets "secret/team/" }}{{ . }}\n{{ end }}',
  "folder-values": lines(
    '{{- range $name := secrets "secret/metadata/team" }}',
    '{{- if $name | regexMatch "/$" }}{{ continue }}{{ end }}',
    '{{- with secret (printf "secret/team/%s" $name) }}{{ $name }}={{ .Data.data.token }}',
    "{{ end }}{{ end -}}",
  ),
  "folder-tree": lines(
    '{{- define "walk" }}{{ $folder := . }}{{ range secrets $folder }}{{ $path := print $folder . }}',
    '{{- if sprig_hasSuffix "/" . }}{{ template "walk" $path }}{{ else }}{{ $path }}={{ (secret $path).Data.data.token }} {{ end }}',
    '{{- end }}{{ end }}{{ template "walk" "secret/team/" }}',
  ),
  "folder-missing":
    '{{ range secrets "secret/nothing" }}{{ . }}{{ else }}none{{ end }} {{ secrets "secret/nothing" | toJSON }}',
  "folder-root": '{{ secrets "secret/" | join "," }}',
  "name-like-data": '{{ with secret "secret/database/x" }}{{ .Data.data.name }}{{ end }}',
  "older-version":
    '{{ (secret "secret/versioned?version=1").Data.data.v }} {{ (secret "secret/versioned").Data.data.v }}',
  metadata: `${kv("db", "{{ .Data.metadata.version }} {{ .Data.metadata.created_time }}")} {{ (secret "secret/metadata/versioned").Data.current_version }}`,
  "kv-version-1":
    '{{ with secret "old/app" }}{{ .Data.password }} {{ .LeaseDuration }} {{ .Renewable }} [{{ .LeaseID }}] {{ .Warnings }}{{ end }}',
  "two-secrets":
    '{{ $a := secret "secret/team/alpha" }}{{ $b := secret "secret/team/beta" }}{{ if and $a $b }}{{ mergeMap (sprig_deepCopy $a.Data.data) $b.Data.data | toJSON }}{{ end }}',
  defaults: data(
    "api",
    '{{ or .empty "a" }} {{ .absent | sprig_default "b" }} {{ .absent }} {{ if .empty }}c{{ else if .timeout }}d{{ end }}',
  ),
  "odd-keys": `${kv("api", '{{ index .Data.data "api-key" }}')} ${data("odd", "{{ .__proto__ }} {{ .constructor }} {{ .toString }} {{ explodeMap . | toJSON }}")}`,
  nested: data("nested", "{{ .limits.memory.max }} {{ (index .servers 1).name }} {{ len .tags }} {{ . }}"),
  "comma-list": data("nested", "{{ range $i, $tag := .tags }}{{ if $i }}, {{ end }}{{ $tag }}{{ end }}"),
  upstreams: data(
    "api",
    '{{ range $i, $host := .hosts | split "," }}server {{ trimSpace $host }}:{{ add 8000 $i }};\n{{ end }}',
  ),
  numbers: data(
    "numbers",
    '{{ .big }} {{ .id }} {{ .price }} {{ .tiny }} {{ .million }} {{ if .zero }}set{{ end }} {{ printf "%d" .id }} {{ toJSON . }}',
  ),
  arithmetic: data(
    "api",
    '{{ .timeout | parseInt | multiply 1000 }} {{ .timeout | parseFloat | divide 7 | printf "%.3f" }} {{ range loop 3 }}{{ . }}{{ end }}',
  ),
  table: data("db", '{{ range $k, $v := . }}{{ printf "%-10s|%20v|" $k $v }}\n{{ end }}'),
  unicode: data(
    "unicode",
    '{{ .größe | toUpper }} {{ .名前 | len }} {{ printf "%q %5s" .lines .名前 }} {{ range $k, $_ := . }}{{ $k }}{{ end }}',
  ),
  "unicode-encoded": kv("unicode", "{{ .Data.data | toJSON }}"),
  binary: data("encoded", "{{ .keystore | base64Decode }}"),
  hashes: data(
    "db",
    '{{ sha256Hex .password }} {{ md5sum .password }} {{ hmacSHA256Hex .username "key" }} {{ base64URLEncode .password }}',
  ),
  rewriting: data(
    "db",
    '{{ .host | regexReplaceAll "^(\\\\w+)\\\\.(.*)$" "$2/$1" }} {{ .host | trimSuffix ".internal" | toTitle }}',
  ),
  scratch:
    '{{ range $name := sprig_list "beta" "alpha" }}{{ scratch.MapSet "all" $name (secret (print "secret/team/" $name)).Data.data }}{{ end }}{{ scratch.Get "all" | toYAML }}',
  "named-templates": `{{ define "pair" }}{{ .username }}@{{ .host }}{{ end }}{{/* A comment. */}}${data("db", '{{ executeTemplate "pair" . | toUpper }}')}`,
  "sprig-dict": data(
    "db",
    '{{ sprig_merge (sprig_dict "pool" 5) (sprig_pick . "host" "port") | sprig_toPrettyJson | sprig_nindent 4 }}',
  ),
  environment:
    '{{ (secret (printf "secret/team/%s" (env "TEAM"))).Data.data.token }} {{ envOrDefault "REGION" "eu" }} {{ mustEnv "TEAM" }}',
  "local-file": '{{ file "header.txt" | trimSpace }}!',
  "windows-lines": kv("db", "user={{ .Data.data.username -}}\r\n\r\n;\r\n"),
  "ca-bundle":
    '{{ with secret "pki/cert/ca" }}{{ .Data.certificate }}\n{{ end }}{{ with secret "pki/cert/ca_chain" }}{{ .Data.ca_chain }}{{ end }}',
  "ca-in-yaml": 'ca: |\n{{ with secret "pki/cert/ca" }}{{ .Data.certificate | indent 2 }}{{ end }}\n',
  "issued-chain":
    '{{ with secret "pki/issue/web" "common_name=a.example.com" "ttl=1h" }}{{ .Data.private_key_type }}\n{{ range .Data.ca_chain }}{{ . }}\n{{ end }}{{ end }}',
  "pki-cert": `{{ with pkiCert "pki/issue/web" "common_name=b.example.com" "ttl=1h" }}{{ .CA }}{{ .Data.CA }}${["Cert", "Key"].map((part) => `{{ .${part} | regexReplaceAll "(?m)^[^-].*\\n" "" }}`).join("")}{{ end }}`,
  "write-request":
    '{{ with secret "transit/hmac/app" (printf "input=%s" (base64Encode "a=b")) }}{{ .Data.hmac }}{{ end }}',
  "empty-write": '{{ with secret "transit/random/12" "" }}{{ len .Data.random_bytes }}{{ end }}',
  "new-token":
    '{{ with secret "auth/token/create" "policies=templates" "ttl=10m" }}{{ .Auth.Policies }} {{ .Auth.LeaseDuration }} {{ .Auth.Renewable }} {{ gt (len .Auth.ClientToken) 20 }}{{ end }}',
  "second-file": data("db", '{{ .username }}{{ .password | writeToFile "out/written" "" "" "0640" "newline" }}'),
};
