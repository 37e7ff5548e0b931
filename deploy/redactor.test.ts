import { expect, it } from "vitest";
import { interpolatedVariables } from "./interpolation.ts";
import { parseProject, type Variables } from "./plan/project.ts";
import { isSecretName, Redactor } from "./redactor.ts";

it.each([
	[{ DATABASE_URL: "postgres://shop:hunter2@db/shop" }, "wrong password hunter2"],
	[{ DATABASE_URL: "postgres://shop:hunter%402@db/shop" }, "wrong password hunter@2"],
	[{ API_KEY: "hunter+2=" }, "GET /?k=hunter%2B2%3D"],
	[{ API_KEY: "/hunter2" }, "invalid port /hunter2"],
	[{ DOCKER_PASSWORD: "hunter2" }, "invalid port hunter2"],
	[{ MYSQL_PWD: "hunter2" }, "denied: hunter2"],
	[{}, "invalid interpolation format for A.\nYou may need to escape any $ with another $.\nhunter${2"],
])("hides %j in %j", (env, text) => {
	const redactor = new Redactor();
	redactor.add(interpolatedVariables(env, ["compose.yaml"], [])[0]);
	expect(redactor.redact(text)).not.toContain("hunter");
});

function redact(text: string, ...variables: Variables[]): string {
	const redactor = new Redactor();
	for (const each of variables) redactor.add(each);
	return redactor.redact(text);
}

const route = { SERVICE_80_ROUTE: "https://shop.example.com" };

it.each([
	[{ NODE_ENV: "production", PASSENGER_APP_ENV: "production" }, "starting in production mode"],
	[{ SITE: "shop.example.com", APP_URL: "https://shop.example.com/" }, "no certificate for https://shop.example.com/"],
	[{ DOMAIN: "example.org", DB_HOST: "postgres" }, "example.org cannot reach postgres"],
	[{ ALLOW_EMPTY_PASSWORD: "true" }, "ready: true"],
])("shows %j in %j", (variables, text) => {
	expect(redact(text, variables, route)).toBe(text);
});

it.each([
	["DB", "swordfish"],
	["MODE", "correct-horse-battery"],
	["LICENSE", "correct.horse.battery"],
	["DB_PASSWORD", "production"],
	["DB_PASSWORD", "shop.example.com"],
	["HOOK", "https://shop.example.com/hooks/swordfish"],
	["HOOK_HOST", "eo8x1k29fj3.hooks.example.net"],
])("hides %s=%s, although it is made of words", (name, value) => {
	expect(redact(`got ${value}`, { [name]: value }, route, { NODE_ENV: "production" })).toBe(`got \${${name}}`);
});

it("shows the project's name, even if a password equals it", () => {
	const redactor = new Redactor();
	redactor.add({ DB_PASSWORD: "shop" });
	redactor.allowProjectNames(parseProject(JSON.stringify({ name: "shop", services: { web: {} } })));

	expect(redactor.redact("shop-web-1 has exited")).toBe("shop-web-1 has exited");
});

it("shows the project's images and the domains in its labels", () => {
	const labels = { "traefik.http.routers.web.rule": "Host(`shop.example.net`) && Header(`X`, `sword.fish`)" };
	const redactor = new Redactor();
	redactor.add({ TAG: "2024.10.1", SITE: "shop.example.net", GATE: "sword.fish" });
	redactor.allowProjectNames(
		parseProject(JSON.stringify({ name: "shop", services: { web: { image: "shop:2024.10.1", labels } } })),
	);

	expect(redactor.redact("shop:2024.10.1 at shop.example.net")).toBe("shop:2024.10.1 at shop.example.net");
	expect(redactor.redact("sword.fish")).not.toContain("sword");
});

it.each([
	["DB_PASSWORD CLIENT_SECRET CREDENTIALS DB_PASS DB_PW DB_PWD token_2 KEY_ID SALT", true],
	["BASIC_AUTH DOCKER_AUTH_CONFIG SIM_PIN KEYCLOAK_PASSWORD", true],
	["PWD DB_PWD_AGE AUTHOR PING KEYCLOAK_URL keyboard PASSENGER_ENV KEYCLOAK_BYPASS", false],
])("the names %s suggest a secret: %s", (names, expected) => {
	expect(names.split(" ").filter((name) => isSecretName(name) !== expected)).toEqual([]);
});

it.each<[string, Variables, string, string]>([
	["any value of 8 characters", { A: "abcd1234", B: "wxyz123" }, "abcd1234 wxyz123", "<A> wxyz123"],
	["a secret of 3 characters", { KEY: "abc", PIN: "42" }, "abc 42", "<KEY> 42"],
	["each occurrence", { KEY: "abc" }, "abc abc", "<KEY> <KEY>"],
	[
		"a secret that contains a boolean",
		{ KEY: "yes1", PIN: "1off", SALT: "FALSE" },
		"yes1 1off FALSE",
		"<KEY> <PIN> FALSE",
	],
	["each line of a value", { KEY: "one\r\ntwo\nsix" }, "six two one", "<KEY> <KEY> <KEY>"],
	["a value in JSON", { KEY: 'a"b\\c' }, String.raw`{"k":"a\"b\\c"}`, '{"k":"<KEY>"}'],
	["all of a value that contains another", { PIN: "abc", KEY: "abcdef", SALT: "def" }, "abcdef", "<KEY>"],
	["a URL's password of 3 characters", { A: "db://me:abc@db", B: "db://me:xy@db" }, "abc xy", "<A> xy"],
	["the password of a URL without a user", { A: "redis://:abc@db" }, "abc", "<A>"],
	["a URL's password that is a common word", { A: "db://me:postgres@db" }, "postgres", "<A>"],
])("hides %s", (_, variables, text, expected) => {
	expect(redact(text, variables).replaceAll(/\$\{(\w+)\}/g, "<$1>")).toBe(expected);
});

it("hides both values of a variable that two services set", () => {
	expect(redact("abc xyz", { KEY: "abc" }, { KEY: "xyz" })).not.toMatch(/abc|xyz/);
});

it("hides the password in a URL that no variable has", () => {
	expect(redact("cannot reach postgres://shop:hunter2@db/shop")).not.toContain("hunter2");
});

it.each(["in variable name", "Unterminated quoted value", "invalid template:", "with another $."])(
	"cuts off the text that Compose quotes after %j",
	(phrase) => {
		expect(redact(`line 3: ${phrase} "hunter2\nswordfish"`)).toBe(`line 3: ${phrase} ...`);
	},
);
