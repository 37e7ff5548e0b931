import { expect, it } from "vitest";
import { parseContainer } from "../docker/container.ts";
import { type ContainerDraft, inspectResponse } from "../testing/containers.ts";
import { plainMapping } from "../testing/mapping.ts";
import { servicesFromContainer } from "./services-from-container.ts";

function map(draft: ContainerDraft, compat = false) {
	const container = parseContainer(inspectResponse({ published: { "5000/tcp": ["0.0.0.0:8080"] }, ...draft }));
	const { services, warnings } = servicesFromContainer(container, undefined, "", { ...plainMapping, compat });
	return { meta: services[0]?.meta, warnings };
}

const secretNames =
	`KEY PASSWORD_DB API_KEYS TOKEN_BILLING SECRETKEY DBPASSWORD DBPASS APIKEY_2 AUTHTOKEN PASS_ADMIN PWD
	AUTHORIZATION CREDENTIALS SECRET_ID PASSWORD_SERVER ACCESSKEY PUBLIC_KEY_SECRET SALT JWT ROUTE_TOKEN BASE64_64_APP`.split(
		/\s+/,
	);

it.each(secretNames)("leaves SERVICE_%s out of Meta, and names it in a warning", (name) => {
	const { meta, warnings } = map({ environment: { [`SERVICE_5000_${name}`]: "hush" } });

	expect(meta).toEqual({});
	expect(warnings).toEqual([expect.stringMatching(`^(?!.*hush).*SERVICE_${name} looks like a secret`)]);
});

it.each([
	"postgres://me:hush@db/",
	"redis://:hush@cache",
	"amqp://me:hush/a+b@mq",
	"https://hush0123456789abcdef0123@sentry.test/1",
	"Endpoint=sb://bus.test/;SharedAccessKeyName=orders;SharedAccessKey=hush",
	"Server=db;User Id=orders;Password=hush",
	"Server=db; Uid=me; Pwd = hush",
	"AccountName=a;AccountKey=hush==",
	"host=db user=me password=hush",
	"jdbc:postgresql://db/orders?user=orders&password=hush",
	"jdbc:oracle:thin:me/hush@db:1521:orders",
	"https://maps.test/?key=hush",
	"https://blob.test/a?sv=1&sig=hush",
	"https://api.test/?access_token=hush",
	"orders:hush@tcp(db:3306)/orders",
	"orders:hush@db:5432",
	"--db-password=hush",
	"--user me --password hush",
	"--requirepass hush",
	"-token hush -v",
	"curl -u me:hush https://api.test",
	"mysql -h db -phush",
	"auth=me:hush",
	'{"user": "me", "password": "hush"}',
	"X-Api-Key: hush",
	"Bearer hush",
	"Authorization: Bearer hush",
	`Basic ${btoa("me:hush")}`,
	"-----BEGIN PRIVATE KEY-----\nhush",
	"eyJhush.hush.hush",
	"ghp_hush0123456789",
	"https://hooks.slack.com/services/T0/B0/hush",
])("leaves the value %j out of Meta and the log", (value) => {
	const { meta, warnings } = map({ environment: { SERVICE_5000_UPSTREAM_URL: value } });

	expect(meta).toEqual({});
	expect(warnings).toEqual([expect.stringMatching(/^(?!.*hush).*UPSTREAM_URL looks like a secret/s)]);
});

it.each([
	["AUTH", "admin:hush", false],
	["BASIC_AUTH", "admin:$apr1$hush", false],
	["LOGIN", "admin:hush", false],
	["AUTH", "oidc", true],
	["AUTH", "auth.test:9000", true],
	["AUTH", "https://auth.test", true],
	["USER", "1000:1000", true],
	["ARGS", "--password-file /run/db --token --user 1000:1000 -p 80", true],
])("keeps SERVICE_%s=%s: %s", (name, value, isKept) => {
	expect(map({ environment: { [`SERVICE_5000_${name}`]: value } }).meta).toEqual(
		isKept ? { [name.toLowerCase()]: value } : {},
	);
});

const harmlessNames =
	`VERSION ROUTING_KEY PUBLIC_KEY PUBLIC_KEY_PEM CACHE_KEY_PREFIX TOKEN_URL TOKEN_EXPIRY MAX_TOKENS MONKEY
	KEYCLOAK_REALM KEYSPACE KEYWORDS TOKENIZER BYPASS PASSIVE SECRETARY PASSWORD_FILE SECRET_NAME KEY_ID AUTHOR
	AUTHORIZATION_ENDPOINT JWT_ISSUER`.split(/\s+/);

it.each(harmlessNames)("keeps SERVICE_%s", (name) => {
	expect(map({ environment: { [`SERVICE_5000_${name}`]: "a" } })).toEqual({
		meta: { [name.toLowerCase()]: "a" },
		warnings: [],
	});
});

it.each([
	"team@example.com",
	"mailto:team@example.com",
	"Owner: team@example.com",
	"shop:1.2@sha256:0123abcd",
	"ssh://git@git.test:22/shop.git",
	"git@git.test:team/shop.git",
	"https://social.test:8443/@team",
	"https://shop.test/reset-password?next=/&sort_key=name",
	"Server=db;Database=orders;Password=;Encrypt=true",
	"key=value,tier=front",
	"Bearer",
	"Bearer tokens are required",
	"Basic plan",
	"db:5432",
])("keeps the value %j", (value) => {
	expect(map({ environment: { SERVICE_5000_NOTE: value } })).toEqual({ meta: { note: value }, warnings: [] });
});

it("keeps switches, labels, the keys of routes, and everything with -compat", () => {
	const environment = { SERVICE_USE_TOKEN: "false", SERVICE_ROUTE: "a.test", SERVICE_ROUTE_HEADER_X_KEY: "b" };
	expect(map({ environment, labels: { "disco.service.site.key": "c" } })).toEqual({
		meta: { use_token: "false", route: "a.test", route_header_x_key: "b", site_key: "c" },
		warnings: [],
	});

	expect(map({ environment: { SERVICE_KEY: "a" } }, true).meta).toEqual({ key: "a" });
});

it("publishes a variable without a port only if it is the version, the weight, the region or a boolean", () => {
	const environment = {
		SERVICE_VERSION: "2",
		SERVICE_WEIGHT: "5",
		SERVICE_REGION: "eu",
		SERVICE_CANARY: "True",
		SERVICE_5000_ZONE: "a",
		SERVICE_TEAM: "overridden",
		SERVICE_PIN: "hush",
		SERVICE_ROUTE_TABLE: "hush",
	};
	expect(map({ environment, labels: { SERVICE_TEAM: "payments" } })).toEqual({
		meta: { version: "2", weight: "5", region: "eu", canary: "True", zone: "a", team: "payments" },
		warnings: ["PIN", "ROUTE_TABLE"].map((name) => expect.stringMatching(`^(?!.*hush).*the label SERVICE_${name}$`)),
	});

	expect(map({ environment: { SERVICE_VERSION: "redis://:hush@cache" } }).meta).toEqual({});
	expect(map({ environment: { SERVICE_PIN: "1234" } }, true).meta).toEqual({ pin: "1234" });
});

it("keeps a variable that asks for protection, although the service has no route", () => {
	expect(map({ environment: { SERVICE_ROUTE_ALLOW: "lan" } }).meta).toMatchObject({ route_allow: "lan" });
});
