import { expect, it } from "vitest";
import { certainSecretWords } from "../lib/text/secret-words.ts";
import { hideSecretFields, hideSecrets } from "./hide-secrets.ts";

it.each([
	['Get "http://u:SECRET@h:80/?token=SECRET": refused', 'Get "http://u:***@h:80/?token=<hidden>": refused'],
	["dial u:SECRET@db:5432", "dial u:***@db:5432"],
	["sent Authorization: Basic SECRET, then failed", "sent Authorization: Basic <hidden>, then failed"],
	['header X-Consul-Token="SECRET" DB_PASSWORD=SECRET', "header X-Consul-Token=<hidden> DB_PASSWORD=<hidden>"],
	["PGPASSWORD=SECRET clientSecret: SECRET", "PGPASSWORD=<hidden> clientSecret: <hidden>"],
	["run mysqladmin --password SECRET status", "run mysqladmin --password <hidden> status"],
	["check_ttls=3 host=a address=10.0.0.1:80", "check_ttls=3 host=a address=10.0.0.1:80"],
	["the token is missing; tokens: none", "the token is missing; tokens: none"],
])("hides the secrets of %s", (text, shown) => {
	expect(hideSecrets(text)).toBe(shown);
});

it.each(certainSecretWords.split("|"))("hides a value whose name ends in %s", (word) => {
	expect(hideSecrets(`db_${word}=SECRET`)).toBe(`db_${word}=<hidden>`);
	expect(hideSecretFields("SECRET", `db_${word}`)).toBe("<hidden>");
});

it("hides the secrets in a response and keeps everything else", () => {
	const check = {
		CheckID: "c",
		Output: "http://u:SECRET@h/",
		Definition: {
			HTTP: "https://u:SECRET@h/",
			Header: { Authorization: ["Bearer SECRET"], Accept: ["a/b"] },
			Timeout: 3,
		},
		ServiceTags: null,
	};
	const shown = hideSecretFields({ c: check, Meta: { db_password: "SECRET", version: "1" }, Token: "" });

	expect(JSON.stringify(shown)).not.toContain("SECRET");
	expect(shown).toMatchObject({
		c: { CheckID: "c", Definition: { Header: { Accept: ["a/b"] }, Timeout: 3 }, ServiceTags: null },
		Meta: { version: "1" },
		Token: "",
	});
});

it("hides secrets in command lines and under names in any spelling", () => {
	const names = ["dbPassword", "pwd", "clientSecret", "accessToken", "secret_key", "EncryptKey", "X-Auth", "apiKey"];
	const value = {
		ScriptArgs: ["mysqladmin", "--password", "SECRET", "-u", "root", "curl", "-u", "user:SECRET", "-token", "SECRET"],
		Env: ["PGPASSWORD=SECRET", "aws_secret_access_key=SECRET"],
		...Object.fromEntries(names.map((name) => [name, ["SECRET"]])),
		Kept: ["TokenTTL=5s", "author: peter", "key=value", "-u", "10.0.0.1"],
	};
	const shown = hideSecretFields(value);
	expect(JSON.stringify(shown)).not.toContain("SECRET");
	expect(shown).toMatchObject({ Kept: value.Kept });
});

it("takes linear time for a text without blanks", () => {
	const text = "a1B2c3D4".repeat(100_000);
	expect(hideSecrets(text)).toBe(text);
});
