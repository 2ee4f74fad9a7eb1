// Passwords and keys without a form of their own: in URLs, configuration, code, commands and logs.

import { base64Of, type LeakSample, type SampleValues } from "./sample-values.ts";

type Row = readonly [kind: string, file: string, content: string];

export function settingSamples(r: SampleValues): LeakSample[] {
  return [...urls(r), ...toolFiles(r), ...configuration(r), ...code(r), ...commandsAndLogs(r)].map(
    ([kind, file, content]) => ({ kind, file, content }),
  );
}

function urls(r: SampleValues): Row[] {
  const url = (scheme: string, user: string, rest: string, secret = r.alnum(20)): string =>
    [scheme, "://", user, ":", secret, "@", rest].join("");
  return [
    ["postgres-url", ".env", `DATABASE_URL=${url("postgres", "shop", "db.prod.internal:5432/shop")}\n`],
    [
      "mysql-url",
      "db.py",
      `engine = create_engine("${url("mysql+pymysql", "app", "10.2.0.7/app", encodeURIComponent(r.password()))}")\n`,
    ],
    [
      "mongodb-url",
      "db.js",
      `mongoose.connect('${url("mongodb+srv", "api", "cluster0.k3x9a.mongodb.net/main?w=majority")}');\n`,
    ],
    ["redis-url", "cable.yml", `production:\n  url: ${url("rediss", "", "cache.prod.internal:6380/0")}\n`],
    ["amqp-url", "celery.ini", `[celery]\nbroker = ${url("amqps", "worker", "mq.prod.internal/jobs")}\n`],
    ["smtp-url", ".env.local", `MAILER_DSN=${url("smtp", "mailer", "mail.prod.internal:587")}\n`],
    ["ftp-url", "upload.sh", `wget ${url("ftp", "backup", "files.prod.internal/dump.tgz")}\n`],
    ["git-url", ".git-credentials", `${url("https", "builder", "git.prod.internal")}\n`],
    [
      "index-url",
      "requirements.txt",
      `--extra-index-url ${url("https", "ci", "packages.prod.internal/simple")}\nflask==3.0.3\n`,
    ],
    ["proxy-url", "apt.conf", `Acquire::http::Proxy "${url("http", "svc-build", "proxy.prod.internal:3128")}";\n`],
    [
      "jdbc-url",
      "flyway.conf",
      `flyway.url=jdbc:postgresql://db.prod.internal/shop?user=shop&password=${r.alnum(18)}&ssl=true\n`,
    ],
    ["go-dsn", "store.go", `db, err := sql.Open("mysql", "shop:${r.alnum(18)}@tcp(10.2.0.7:3306)/shop")\n`],
    [
      "ado-string",
      "appsettings.json",
      `{"ConnectionStrings":{"Main":"Server=sql01;Database=shop;User Id=sa;Password=${r.password()};"}}\n`,
    ],
    [
      "azure-storage",
      "local.settings.json",
      `{"Storage":"DefaultEndpointsProtocol=https;AccountName=shopfiles;AccountKey=${r.base64(64)}"}\n`,
    ],
    [
      "azure-bus",
      "bus.txt",
      `Endpoint=sb://shop.servicebus.windows.net/;SharedAccessKeyName=send;SharedAccessKey=${r.base64(32)}\n`,
    ],
    [
      "azure-sas",
      "fetch.sh",
      `azcopy copy "https://shopfiles.blob.core.windows.net/b?sv=2022-11-02&sp=rw&se=2031-01-01&sig=${encodeURIComponent(r.base64(32))}" .\n`,
    ],
  ];
}

function toolFiles(r: SampleValues): Row[] {
  const session = { AccessKeyId: `ASIA${r.base32(16)}`, SecretAccessKey: r.base64(30), SessionToken: r.base64(300) };
  const dockerConfig = (): string =>
    JSON.stringify({ auths: { "images.prod.internal": { auth: base64Of(`ci:${r.alnum(20)}`) } } });
  return [
    [
      "aws-profile",
      "credentials",
      `[default]\naws_access_key_id = AKIA${r.base32(16)}\naws_secret_access_key = ${r.base64(30)}\n`,
    ],
    ["aws-csv", "accessKeys.csv", `Access key ID,Secret access key\r\nAKIA${r.base32(16)},${r.base64(30)}\r\n`],
    ["aws-session", "role.json", JSON.stringify({ Credentials: session }, null, 4)],
    ["aws-secret-alone", ".travis.yml", `env:\n  global:\n    - AWS_SECRET_ACCESS_KEY=${r.base64(30)}\n`],
    ["docker-auth", "config.json", dockerConfig()],
    [
      "pull-secret",
      "pull.yaml",
      `apiVersion: v1\nkind: Secret\ndata:\n  .dockerconfigjson: ${base64Of(dockerConfig())}\n`,
    ],
    [
      "kubernetes-secret",
      "db.yaml",
      `apiVersion: v1\nkind: Secret\nmetadata:\n  name: db\ndata:\n  password: ${base64Of(r.password())}\n`,
    ],
    [
      "kubeconfig-token",
      "kubeconfig",
      `users:\n- name: ci\n  user:\n    token: ${r.jwt("RS256", { sub: "system:serviceaccount:ci:deploy" })}\n`,
    ],
    ["npmrc", ".npmrc", `//packages.prod.internal/:_authToken=${r.uuid()}\n`],
    ["netrc", ".netrc", `machine git.prod.internal\n  login builder\n  password ${r.alnum(24)}\n`],
    ["pgpass", ".pgpass", `db.prod.internal:5432:shop:shop:${r.alnum(20)}\n`],
    ["my-cnf", ".my.cnf", `[client]\nuser=root\npassword=${r.password()}\n`],
    [
      "maven",
      "settings.xml",
      `<server>\n  <id>releases</id>\n  <username>ci</username>\n  <password>${r.password()}</password>\n</server>\n`,
    ],
    ["gradle", "build.gradle", `signingConfigs {\n  release {\n    storePassword '${r.password()}'\n  }\n}\n`],
    ["google-refresh", "adc.json", JSON.stringify({ type: "authorized_user", refresh_token: `1//0${r.urlSafe(99)}` })],
  ];
}

function configuration(r: SampleValues): Row[] {
  return [
    [
      "spring",
      "application.properties",
      `spring.datasource.username=shop\nspring.datasource.password=${r.password()}\n`,
    ],
    ["rails-database", "database.yml", `production:\n  adapter: postgresql\n  password: ${r.alnum(22)}\n`],
    ["rails-secret", "secrets.yml", `production:\n  secret_key_base: ${r.hex(128)}\n`],
    [
      "django",
      "settings.py",
      `DEBUG = False\nSECRET_KEY = '${r.text("abcdefghijklmnopqrstuvwxyz0123456789!@#$%^&*(-_=+)", 50)}'\n`,
    ],
    ["laravel", ".env", `APP_ENV=production\nAPP_KEY=base64:${r.base64(32)}\n`],
    ["wordpress", "wp-config.php", `<?php\ndefine( 'DB_PASSWORD', '${r.password()}' );\n`],
    ["compose", "docker-compose.yml", `services:\n  db:\n    environment:\n      POSTGRES_PASSWORD: ${r.alnum(16)}\n`],
    [
      "terraform",
      "main.tf",
      `resource "aws_db_instance" "main" {\n  username = "shop"\n  password = "${r.password()}"\n}\n`,
    ],
    ["ansible", "hosts.ini", `[web]\nweb1 ansible_user=deploy ansible_become_pass=${r.alnum(16)}\n`],
    ["systemd", "shop.service", `[Service]\nEnvironment="JWT_SECRET=${r.hex(64)}"\nExecStart=/usr/bin/shop\n`],
    ["redis-conf", "redis.conf", `bind 0.0.0.0\nrequirepass ${r.alnum(32)}\n`],
    ["oauth-client", "auth.toml", `[oidc]\nclient_id = "shop"\nclient_secret = "${r.alnum(32)}"\n`],
    ["gitlab-ci", ".gitlab-ci.yml", `variables:\n  DEPLOY_PASSWORD: "${r.password()}"\n`],
    [
      "kafka",
      "client.properties",
      `sasl.jaas.config=PlainLoginModule required username="shop" password="${r.base64(48)}";\n`,
    ],
    ["android", "strings.xml", `<resources>\n  <string name="api_secret">${r.hex(40)}</string>\n</resources>\n`],
    ["approle", "login.json", `{"role_id": "shop", "secret_id": "${r.uuid()}"}\n`],
  ];
}

function code(r: SampleValues): Row[] {
  return [
    ["python-argument", "etl.py", `connection = psycopg2.connect(host="db", user="etl", password="${r.password()}")\n`],
    ["java-constant", "Ldap.java", `private static final String BIND_PASSWORD = "${r.password()}";\n`],
    ["csharp-property", "Options.cs", `public string ApiKey { get; set; } = "${r.alnum(32)}";\r\n`],
    ["typed-constant", "api.ts", `export const apiSecret: string = '${r.urlSafe(43)}';\n`],
    ["rust-constant", "main.rs", `const ACCESS_TOKEN: &str = "${r.alnum(40)}";\n`],
    ["php-array", "mail.php", `<?php\nreturn ['host' => 'mail', 'password' => '${r.password()}'];\n`],
    ["c-define", "config.h", `#define WIFI_PASSWORD "${r.alnum(16)}"\n`],
    ["header-in-code", "sync.rb", `request["X-Api-Key"] = "${r.alnum(40)}"\n`],
    ["sql-user", "init.sql", `CREATE ROLE shop WITH LOGIN PASSWORD '${r.password()}';\n`],
    ["mysql-user", "grants.sql", `CREATE USER 'shop'@'%' IDENTIFIED BY '${r.password()}';\n`],
  ];
}

function commandsAndLogs(r: SampleValues): Row[] {
  const har = {
    request: { headers: [{ name: "Authorization", value: `Bearer ${r.jwt("HS256", { sub: r.uuid() })}` }] },
  };
  return [
    ["curl-user", "smoke.sh", `curl -fsS -u admin:${r.alnum(18)} https://ci.prod.internal/api/json\n`],
    [
      "curl-bearer",
      "README.md",
      `    curl -H "Authorization: Bearer ${r.alnum(48)}" https://api.prod.internal/v1/orders\n`,
    ],
    ["mysql-command", ".bash_history", `ls\nmysqldump -u root -p${r.alnum(16)} shop > shop.sql\nexit\n`],
    ["docker-login", "Jenkinsfile", `sh 'docker login -u ci --password ${r.alnum(24)} images.prod.internal'\n`],
    ["pgpassword", "crontab", `0 3 * * * PGPASSWORD=${r.alnum(20)} pg_dump shop > /backup/shop.sql\n`],
    [
      "basic-header",
      "debug.log",
      `> GET /v2/ HTTP/1.1\r\n> Authorization: Basic ${base64Of(`deploy:${r.password()}`)}\r\n`,
    ],
    [
      "query-key",
      "access.log",
      `10.0.3.4 - - [04/Mar/2026:10:15:02 +0000] "GET /v1/export?api_key=${r.hex(32)}&page=2 HTTP/1.1" 200 512\n`,
    ],
    [
      "logged-body",
      "app.jsonl",
      `${JSON.stringify({ level: "debug", body: JSON.stringify({ user: "ops", password: r.password() }) })}\n`,
    ],
    ["har", "session.har", JSON.stringify({ log: { entries: [har] } })],
    ["unseal-key", "init.txt", `Unseal Key 1: ${r.base64(33)}\n`],
  ];
}
