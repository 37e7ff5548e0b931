import { readFileSync, writeFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { expect, it, onTestFinished } from "vitest";
import { openTerminal, refusal, success } from "../testing/terminal.ts";

it.each([
	["snapshot save ~/file", "file"],
	["login -method=ci -bearer-token-file=- -token-sink-file=~/file", "file"],
	["debug -duration=1ms -interval=1ms -output=~/file", "file.tar.gz"],
])("disco %s writes a private file", async (line, file) => {
	const { disco, home } = await openTerminal({ "POST /v1/acl/login": { SecretID: "hush" } });

	expect(await disco(line, "jwt")).toEqual(success);
	expect(home.isPrivate(file)).toBe(true);
});

it("disco tls keeps keys private, and never replaces a CA", async () => {
	const { disco, home } = await openTerminal();
	const previous = process.cwd();
	onTestFinished(() => process.chdir(previous));
	process.chdir(home.path());

	await disco("tls ca create");
	await disco("tls cert create -server");
	const keys = home.list().filter((name) => name.endsWith("-key.pem"));
	const contents = keys.map(home.read);
	expect(keys.map(home.isPrivate)).toEqual([true, true]);

	expect(await disco("tls ca create")).toEqual(refusal("already exists"));
	expect(await disco("tls cert create -server")).toEqual(success);
	expect(keys.map(home.read)).toEqual(contents);
});

it("disco debug hides the secrets in responses and in the log", async () => {
	const { disco, home } = await openTerminal({
		"GET /v1/agent/host": { Password: "hush" },
		"GET /v1/agent/monitor": "token=hush",
	});
	await disco("debug -duration=300ms -interval=300ms -output=~/file");

	const archive = gunzipSync(readFileSync(home.path("file.tar.gz"))).toString();
	expect(archive).toContain('"Password": "<hidden>"');
	expect(archive).not.toContain("hush");
});

it("disco ui keeps the token out of the browser's command line", async () => {
	const { disco, home, env } = await openTerminal({ "GET /": 200 });
	writeFileSync(home.path("browser"), '#!/bin/sh\necho "$1" >"$0.url"; exit 1', { mode: 0o700 });
	env["BROWSER"] = home.path("browser");

	expect((await disco("ui -token=hush")).output).not.toContain("hush");
	expect(home.read("browser.url")).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/[\da-f-]{36}\n$/);
});
