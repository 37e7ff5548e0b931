import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { scratchDir } from "../../test/support/scratch.ts";
import { accountBinding } from "../certificates/acme/account-binding.ts";
import { readPrimaryServer, readTsigKey } from "./rfc2136-settings.ts";
import { ProviderVariables } from "./variables.ts";

test("the quotes of an --env-file hide neither a value nor its file", () => {
	const dir = mkdtempSync(join(tmpdir(), "disco-variables-"));
	onTestFinished(() => rmSync(dir, { recursive: true }));
	const path = join(dir, "token");
	writeFileSync(path, '"token"\r\n');
	for (const all of [{ A: "'token'\r" }, { A_FILE: `"${path}"\r` }, { A: '""', A_FILE: path }])
		expect(new ProviderVariables(all).get("A")).toBe("token");
});

test("a provider's error does not show a secret that it quotes", () => {
	const variables = new ProviderVariables({ TOKEN: "hush-hush-1" });
	expect(variables.redact(`invalid ${variables.secret("TOKEN")}`)).toBe("invalid <hidden>");
});

const tsig = { RFC2136_TSIG_KEY: "disco", RFC2136_TSIG_SECRET: "aHVzaA==" };

test.each([
	[{ RFC2136_TSIG_KEY: "disco" }, "set both"],
	[{ ...tsig, RFC2136_TSIG_KEY: "a/b" }, "valid key name"],
	[{ ...tsig, RFC2136_TSIG_ALGORITHM: "hmac-md5" }, "must be hmac-sha1"],
	[{ ...tsig, RFC2136_TSIG_SECRET: "a%b" }, "not valid base64"],
	[{ ...tsig, RFC2136_TSIG_SECRET: "aH\nVz" }, "only ASCII"],
	[{ RFC2136_TSIG_FILE: "~empty" }, "is empty"],
	[{ RFC2136_TSIG_FILE: "~partial" }, "has no secret"],
])("updates are not sent unsigned or with a damaged key: %j", (given, reason) => {
	const dir = scratchDir({ empty: "", partial: 'key "disco" { algorithm hmac-sha256; };' });
	const all = Object.entries(given).map(([name, value]) => [name, value.replace("~", `${dir.path()}/`)]);
	expect(() => readTsigKey(new ProviderVariables(Object.fromEntries(all)))).toThrow(reason);
});

test("incomplete settings are refused", () => {
	expect(() => readPrimaryServer(new ProviderVariables({}))).toThrow("RFC2136_NAMESERVER");
	expect(() => accountBinding({ DISCO_ACME_EAB_KID: "a" }, "", {})).toThrow("set both");
});
