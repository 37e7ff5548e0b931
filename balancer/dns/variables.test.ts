import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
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
